import { ApiError } from '@coffer/api-client';
import type { ApiResponse } from '@coffer/api-client';
import type { Data } from '@coffer/api-types';
import { systemClock } from '@coffer/kernel';
import type { CommandContext } from '../../../command.ts';
import { failure, isNotFound } from '../../../command-error.ts';
import { NEVER_HELD } from '../../../held-requests.ts';
import { NoSecret } from '../../../run/environment-path.ts';
import { kvApiPath } from '../kv-mount.ts';
import type { KvPath } from '../kv-mount.ts';
import { readSecret, versionOf } from './read-secret.ts';
import type { StoredSecret } from './read-secret.ts';

type Outline = Pick<StoredSecret, 'state' | 'version' | 'keys'>;
type Route = 'subkeys' | 'data' | 'metadata';

const absent = (version = 0): Outline => ({ state: version > 0 ? 'deleted' : 'missing', version, keys: [] });

function outlineIn(response: ApiResponse, at: KvPath, route: Route): Outline {
  if (at.version === 1) return { state: 'present', version: null, keys: Object.keys(response.data ?? {}) };
  if (route !== 'metadata')
    return { state: 'present', version: versionOf(response), keys: Object.keys(response.data?.[route] ?? {}) };
  const { current_version: version, versions } = response.data as Data<'GET {kv}/metadata/{path}'>;
  const latest = versions[String(version)];
  const isGone = !latest || latest.destroyed || Date.parse(latest.deletion_time) <= systemClock.nowMs();
  return isGone ? absent(version) : { state: 'present', version, keys: undefined };
}

/** A secret without its values, from the first route that the token may read without approval. @throws CommandError */
export async function readOutline(
  { probe }: CommandContext,
  at: KvPath,
  routes: readonly Route[] = at.version === 1 ? ['data'] : ['subkeys', 'data', 'metadata'],
): Promise<Outline | undefined> {
  for (const route of routes) {
    const path = kvApiPath(at, route);
    try {
      const response = await probe.send({ method: 'GET', path, headers: NEVER_HELD });
      if (response?.data) return outlineIn(response, at, route);
    } catch (error) {
      if (isNotFound(error)) return absent(versionOf(error.body));
      if (!(error instanceof ApiError) || error.status !== 403) throw failure(`Error reading ${path}`, error);
    }
  }
  return undefined;
}

export async function mayPatch({ probe }: CommandContext, path: string): Promise<boolean> {
  try {
    const response = await probe.send({
      method: 'PUT',
      path: 'sys/capabilities-self',
      body: { path },
      headers: NEVER_HELD,
    });
    return Array.isArray(response?.data?.capabilities) && response.data.capabilities.includes('patch');
  } catch (error) {
    if (error instanceof ApiError && error.status === 403) return false;
    throw error;
  }
}

/** Without an outline, it may exist with any keys. */
export function unreadSecret(at: KvPath, outline: Outline | undefined): StoredSecret {
  const { state = 'present', version, keys } = outline ?? {};
  const place = { at, path: at.path, apiPath: kvApiPath(at, 'data') };
  return { ...place, state, version, keys, values: {}, isUnread: state === 'present', etag: undefined };
}

/** As `readSecret`. If that is denied, returns what the token may know without the values. @throws CommandError */
export async function inspectSecret(context: CommandContext, at: KvPath, use: 'read' | 'write'): Promise<StoredSecret> {
  try {
    return await readSecret(context, at, use);
  } catch (error) {
    if (!(error instanceof NoSecret) || at.version === 1) throw error;
    const secret = unreadSecret(at, await readOutline(context, at, ['subkeys', 'metadata']));
    if (secret.keys || (use === 'write' && (await mayPatch(context, secret.apiPath)))) return secret;
    throw error;
  }
}
