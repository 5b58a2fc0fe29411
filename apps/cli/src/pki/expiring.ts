import { ApiError } from '@coffer/api-client';
import type { ApiClient } from '@coffer/api-client';
import { parseDurationSeconds, systemClock } from '@coffer/kernel';
import type { CommandContext } from '../command.ts';
import { failure, isNotFound, withErrorPrefix } from '../command-error.ts';
import { cleanPath } from '../commands/generic.ts';
import { UsageError } from '../flags.ts';
import { titledTable } from '../output/table.ts';
import { visibleMounts } from '../visible-mounts.ts';
import { dayOf, picture } from './months.ts';
import type { KeyInfo } from '@coffer/api-types';

const DAY_MS = 86_400_000;
const WITHIN = '90d';
const WITHIN_MAX_DAYS = 400;

interface Ending {
  readonly mount: string;
  readonly serial_number: string;
  readonly common_name: string;
  readonly not_after: string;
}

/** `pki expiring`. @returns the exit code */
export async function expiring({ client, probe, args, flags, print }: CommandContext): Promise<number> {
  const within = flags.text('within') || WITHIN;
  const days = (parseDurationSeconds(within) ?? 0) / 86_400;
  if (!(days > 0 && days <= WITHIN_MAX_DAYS))
    throw new UsageError(`Invalid flag -within=${within}: expected a duration of ${String(WITHIN_MAX_DAYS)}d at most`);
  const found: Ending[] = [];
  let code = 0;
  for (const mount of args.length > 0 ? args.map(cleanPath) : await pkiMounts(probe)) {
    const endings = await endingsOf({ client, print }, mount, within, args.length > 0);
    if (endings) found.push(...endings);
    else code = 2;
  }
  found.sort((one, other) => one.not_after.localeCompare(other.not_after));
  if (print.value(found)) return code;
  const nowMs = systemClock.nowMs();
  const ends = found.map(({ not_after: end }) => Date.parse(end));
  print.line(picture(nowMs, nowMs + days * DAY_MS, new Set(ends.map(dayOf))));
  const rows = found.map(({ mount, common_name: name, serial_number: serial, not_after: end }, at) => [
    end.slice(0, 16).replace('T', ' '),
    String(Math.floor(((ends[at] ?? 0) - nowMs) / DAY_MS)),
    name || serial,
    mount,
  ]);
  print.line(
    rows.length > 0
      ? titledTable(['Expires (UTC)', 'Days', 'Name', 'Mount'], rows)
      : `No certificate expires in this period${args.length > 0 ? '' : ' in the mounts that the token may list'}.`,
  );
  return code;
}

/** PKI mounts that the token may see something of. @throws CommandError */
async function pkiMounts(client: ApiClient): Promise<readonly string[]> {
  const { secret } = await withErrorPrefix('Cannot list the mounts', visibleMounts(client));
  return secret.filter(({ type }) => type === 'pki').map(({ path }) => cleanPath(path));
}

/**
 * @param isNamed whether the user asked for this mount, so that a denial ends the command
 * @returns undefined if the token may not list it
 * @throws CommandError
 */
async function endingsOf(
  { client, print }: Pick<CommandContext, 'client' | 'print'>,
  mount: string,
  within: string,
  isNamed: boolean,
): Promise<readonly Ending[] | undefined> {
  try {
    const query = { list: 'true', last: 'true', within };
    const answer = await client.send({ method: 'GET', path: `${mount}/certs/expiring`, query });
    const info = (answer?.data?.['key_info'] ?? {}) as Readonly<Record<string, KeyInfo<'LIST {pki}/certs/expiring'>>>;
    return Object.entries(info).map(([serial, { common_name, not_after }]) => ({
      mount,
      serial_number: serial,
      common_name,
      not_after,
    }));
  } catch (error) {
    if (isNotFound(error)) return [];
    if (isNamed || !(error instanceof ApiError) || error.status !== 403)
      throw failure(`Cannot list the certificates of ${mount}`, error);
    print.error(`${mount}: the token may not list certs/expiring`);
    return undefined;
  }
}
