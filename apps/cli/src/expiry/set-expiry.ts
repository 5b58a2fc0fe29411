import { ApiError } from '@coffer/api-client';
import {
  EXPIRY_FORMATS,
  EXPIRY_KEY,
  isoTime,
  mergePatch,
  parseDurationSeconds,
  parseExpiryDate,
  systemClock,
} from '@coffer/kernel';
import type { CommandContext } from '../command.ts';
import { CommandError, failure, withErrorPrefix } from '../command-error.ts';
import { noValue } from '../commands/generic.ts';
import { kvApiPath, locateKv } from '../commands/kv/kv-mount.ts';
import { UsageError } from '../flags.ts';

/** The text to store for the argument DATE; null clears the date. @throws UsageError */
export function dateToStore(argument: string, nowMs: number): string | null {
  if (argument === 'never') return null;
  if (parseExpiryDate(argument) !== undefined) return argument;
  // Without a unit, 2030 or 20300131 would be taken for seconds.
  const seconds = /[a-z]$/.test(argument) ? (parseDurationSeconds(argument) ?? 0) : 0;
  if (seconds > 0) return isoTime(nowMs + seconds * 1000).replace(/\.\d+Z$/, 'Z');
  throw new UsageError(`Invalid DATE "${argument}": expected ${EXPIRY_FORMATS}, a duration such as 90d, or "never"`);
}

const isDenied = (error: unknown): boolean => error instanceof ApiError && error.status === 403;
const isMissing = (error: unknown): boolean => error instanceof ApiError && error.isMissing;

/** `kv set-expiry`. It needs `patch` on the metadata, or `read` and `update`. @returns the exit code */
export async function setExpiry(context: CommandContext): Promise<number> {
  const { client, probe, args, print } = context;
  const nowMs = systemClock.nowMs();
  const date = dateToStore(args[1] ?? '', nowMs);
  const at = await locateKv(context, args[0] ?? '', 'patch');
  if (at.version === 1) throw new CommandError('Expiry dates are not supported on KV Version 1', 1);
  const path = kvApiPath(at, 'metadata');

  const current = await probe.send({ method: 'GET', path }).catch((error: unknown) => {
    if (isDenied(error)) return undefined;
    throw isMissing(error) ? noValue(path) : failure(`Error reading ${path}`, error);
  });
  const write = (method: 'PATCH' | 'PUT', custom: unknown) =>
    client.send({
      method,
      path,
      body: { custom_metadata: custom, metadata_cas: current?.data?.current_metadata_version },
    });
  const change = { [EXPIRY_KEY]: date };
  const written = write('PATCH', change).catch((error: unknown) => {
    if (isDenied(error) && current?.data) return write('PUT', mergePatch(current.data.custom_metadata ?? {}, change));
    throw isMissing(error) ? noValue(path) : error;
  });
  const answer = await withErrorPrefix(`Error writing data to ${path}`, written);
  // A write that waits for approval has not happened yet.
  if (answer?.wrap_info) return print.secret(answer);

  if (date !== null && (parseExpiryDate(date) ?? 0) <= nowMs) print.error(`WARNING! ${date} is in the past.`);
  if (!print.value({ path: at.path, ...change }))
    print.line(`Success! ${at.path} ${date === null ? 'has no expiry date' : `expires at ${date}`}`);
  return 0;
}
