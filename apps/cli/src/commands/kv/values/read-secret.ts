import type { ApiResponse } from '@coffer/api-client';
import type { Data } from '@coffer/api-types';
import { displayJson } from '@coffer/secret-files';
import type { Values } from '@coffer/secret-files';
import type { CommandContext } from '../../../command.ts';
import { CommandError, isNotFound } from '../../../command-error.ts';
import { DETAILS_HEADERS } from '../../../details.ts';
import { DryClient } from '../../../dry-run.ts';
import { UsageError } from '../../../flags.ts';
import { NoSecret, readFailure } from '../../../run/environment-path.ts';
import type { Secret } from '../../../run/references.ts';
import { kvApiPath, locateKv } from '../kv-mount.ts';
import type { KvPath } from '../kv-mount.ts';
import { IsMount } from './mount-file.ts';

/** What is known of a secret. */
export interface StoredSecret {
  readonly at: KvPath;
  /** As users write it: `secret/app`. */
  readonly path: string;
  /** `secret/data/app` */
  readonly apiPath: string;
  /** A destroyed version counts as deleted. */
  readonly state: 'present' | 'deleted' | 'missing';
  /** 0 if there is none yet; null in KV version 1; undefined if it is unknown. */
  readonly version: number | null | undefined;
  /** Undefined if they are unknown. */
  readonly keys: readonly string[] | undefined;
  readonly values: Values;
  /** The token may not read its values, so `values` is empty. */
  readonly isUnread?: boolean;
  /** For a write to KV version 1, if the server has conditional writes. */
  readonly etag: string | undefined;
}

export function rejectUnsupportedFlags({ client, print }: CommandContext): void {
  if (client.settings.wrapTtl)
    throw new UsageError(
      'This command cannot wrap its result. Remove -wrap-ttl, or unset COFFER_WRAP_TTL and VAULT_WRAP_TTL.',
    );
  if (client instanceof DryClient)
    throw new UsageError(
      'This command is not a single request. It reads as "kv get" does, and writes as "kv put" does.',
    );
  if (print.format === 'pretty') throw new UsageError('This command does not support the -format=pretty option.');
}

export const versionOf = (response: ApiResponse | undefined): number | undefined =>
  (response?.data?.metadata as Data<'GET {kv}/data/{path}'>['metadata'] | null | undefined)?.version;

/** @throws CommandError, UsageError */
export async function locateSecret(context: CommandContext, argument: string, use: 'read' | 'write'): Promise<KvPath> {
  rejectUnsupportedFlags(context);
  if (context.flags.commaTexts('keys').includes(''))
    throw new UsageError('-keys has an empty name. Write it as -keys=A,B.');
  const at = await locateKv(context, argument, use);
  if (`${at.path}/` === at.mount) throw new IsMount(at);
  return at;
}

/**
 * @param wanted a version; 0 for the latest
 * @throws CommandError if the read is denied, needs approval or fails; UsageError
 */
export async function readSecret(
  context: CommandContext,
  at: KvPath,
  use: 'read' | 'write',
  wanted = 0,
): Promise<StoredSecret> {
  const isVersioned = at.version === 2;
  if (wanted > 0 && !isVersioned) throw new UsageError('-version is not supported on KV Version 1');
  const place = { at, path: at.path, apiPath: kvApiPath(at, 'data') };
  const failed = `Error reading ${place.apiPath}${use === 'write' ? ' for its current keys, so nothing was written' : ''}`;
  let response: ApiResponse | undefined;
  let etag: string | undefined;
  const withEtag = { headers: DETAILS_HEADERS, onEtag: (value: string) => void (etag = value) };
  try {
    const query = wanted > 0 ? { version: String(wanted) } : {};
    response = await context.client.send({
      method: 'GET',
      path: place.apiPath,
      query,
      ...(use === 'write' && !isVersioned && withEtag),
    });
  } catch (error) {
    if (!isNotFound(error)) throw readFailure(failed, error);
    const version = isVersioned ? (versionOf(error.body) ?? 0) : null;
    return { ...place, state: version ? 'deleted' : 'missing', version, keys: [], values: {}, etag };
  }
  if (response?.wrap_info)
    throw new CommandError(
      `${failed}: the read needs approval, or its response is wrapped (accessor ${response.wrap_info.accessor}). ` +
        `This command needs direct read access. Use "${context.program} kv ${use === 'write' ? 'patch' : 'get'}" instead.`,
    );
  const values = (isVersioned ? response?.data?.data : response?.data) as Values | null | undefined;
  const version = isVersioned ? versionOf(response) : null;
  if (!values || version === undefined) throw new CommandError(`${failed}: the response is not a KV secret`);
  return { ...place, state: 'present', version, keys: Object.keys(values), values, etag };
}

/** @throws NoSecret unless it exists */
export function present(secret: StoredSecret): StoredSecret {
  const { apiPath, state, version } = secret;
  if (state === 'present') return secret;
  const reason = state === 'deleted' ? `: version ${String(version)} is deleted` : '';
  throw new NoSecret(state, `No value found at ${apiPath}${reason}`);
}

export const asSecret = ({ path, keys = [], values, isUnread }: StoredSecret): Secret => ({
  path,
  isKv: true,
  values: new Map(keys.map((key) => [key, isUnread ? undefined : values[key]])),
});

/** Those of `-keys`, or else all. @throws UsageError */
export function chosenKeys({ flags }: CommandContext, available: readonly string[], owner: string): readonly string[] {
  const keys = flags.commaTexts('keys');
  const absent = keys.filter((key) => !available.includes(key));
  if (absent.length > 0) throw new UsageError(`-keys: ${owner} does not have ${absent.map(displayJson).join(', ')}`);
  return keys.length === 0 ? available : keys;
}
