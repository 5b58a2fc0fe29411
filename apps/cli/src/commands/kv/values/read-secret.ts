import { ApiError } from '@coffer/api-client';
import type { ApiResponse } from '@coffer/api-client';
import type { Data } from '@coffer/api-types';
import { displayJson, selectKeys } from '@coffer/secret-files';
import type { Values } from '@coffer/secret-files';
import type { CommandContext } from '../../../command.ts';
import { CommandError, failure } from '../../../command-error.ts';
import { DETAILS_HEADERS } from '../../../details.ts';
import { DryClient } from '../../../dry-run.ts';
import { UsageError } from '../../../flags.ts';
import { kvApiPath, locateKv } from '../kv-mount.ts';

/** A secret as one read of its data shows it. Its metadata path is not needed. */
export interface StoredSecret {
  /** As users write it: `secret/app`. */
  readonly path: string;
  /** `secret/data/app` */
  readonly apiPath: string;
  /** A destroyed version counts as deleted. */
  readonly state: 'present' | 'deleted' | 'missing';
  /** 0 if there is none yet; null in KV version 1. */
  readonly version: number | null;
  readonly values: Values;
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

const versionOf = (response: ApiResponse | undefined): number | undefined =>
  (response?.data?.metadata as Data<'GET {kv}/data/{path}'>['metadata'] | null | undefined)?.version;

/**
 * Only the engine's own 404 counts as a secret without keys.
 *
 * @param wanted a version; 0 for the latest
 * @throws CommandError if the read is denied, needs approval or fails; UsageError
 */
export async function readSecret(
  context: CommandContext,
  argument: string,
  use: 'read' | 'write',
  wanted = 0,
): Promise<StoredSecret> {
  rejectUnsupportedFlags(context);
  const at = await locateKv(context, argument, use);
  const isVersioned = at.version === 2;
  if (`${at.path}/` === at.mount) throw new UsageError(`${at.mount} is a mount. Give the path of a secret in it.`);
  if (wanted > 0 && !isVersioned) throw new UsageError('-version is not supported on KV Version 1');
  const place = { path: at.path, apiPath: kvApiPath(at, 'data') };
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
    if (!(error instanceof ApiError) || error.status !== 404 || !error.body || error.errors.length > 0)
      throw failure(failed, error);
    const version = isVersioned ? (versionOf(error.body) ?? 0) : null;
    return { ...place, state: version ? 'deleted' : 'missing', version, values: {}, etag };
  }
  if (response?.wrap_info)
    throw new CommandError(
      `${failed}: the read needs approval, or its response is wrapped (accessor ${response.wrap_info.accessor}). ` +
        `This command needs direct read access. Use "${context.program} kv ${use === 'write' ? 'patch' : 'get'}" instead.`,
    );
  const values = (isVersioned ? response?.data?.data : response?.data) as Values | null | undefined;
  const version = isVersioned ? versionOf(response) : null;
  if (!values || version === undefined) throw new CommandError(`${failed}: the response is not a KV secret`);
  return { ...place, state: 'present', version, values, etag };
}

/** A secret that must exist, narrowed by `-version` and `-keys`. @throws CommandError, UsageError */
export async function readSource(
  context: CommandContext,
  argument: string,
): Promise<StoredSecret & { readonly allValues: Values }> {
  const keys = context.flags.commaTexts('keys');
  if (keys.includes('')) throw new UsageError('-keys has an empty name. Write it as -keys=A,B.');
  const secret = await readSecret(context, argument, 'read', context.flags.int('version'));
  const { path, apiPath, state, version, values } = secret;
  if (state !== 'present')
    throw new CommandError(
      `No value found at ${apiPath}${state === 'deleted' ? `: version ${String(version)} is deleted` : ''}`,
    );
  const { selected, absent } = selectKeys(values, keys);
  if (absent.length > 0) throw new UsageError(`-keys: ${path} does not have ${absent.map(displayJson).join(', ')}`);
  return { ...secret, values: keys.length === 0 ? values : selected, allValues: values };
}
