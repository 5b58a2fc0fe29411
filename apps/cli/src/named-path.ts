/* Spaces around a name are trimmed with a warning, as a typing mistake, unless the name exists with them. */
import { posix } from 'node:path';
import { ApiError } from '@coffer/api-client';
import type { ApiResponse } from '@coffer/api-client';
import { withoutSlashes } from '@coffer/kernel';
import type { CommandContext } from './command.ts';
import { NEVER_HELD } from './held-requests.ts';

type Context = Pick<CommandContext, 'probe' | 'print'>;
type Existence = 'exists' | 'absent' | 'unknown';

/** What a command does at its path. */
export type PathUse = 'read' | 'list' | 'scan' | 'write' | 'patch' | 'delete';

/**
 * The path that an argument names, without slashes around it. Spaces inside those slashes are always kept.
 *
 * @param apiPath where a name is in the API; by default, at the name itself
 * @throws ApiError, ConnectionError
 */
export async function namedPath(
  context: Context,
  argument: string,
  use: PathUse,
  apiPath = (name: string): string => name,
): Promise<string> {
  // No name has a tab or a line end.
  const typed = withoutSlashes(argument.replace(/^\s*[\t-\r\ufeff]|[\t-\r]\s*$/g, ''));
  const trimmed = withoutSlashes(argument.trim());
  return typed === trimmed ? typed : choose(context, typed, trimmed, await existenceOf(context, apiPath(typed), use));
}

/**
 * The keys that flags name.
 *
 * @param member of the data at `path`, which has the stored keys
 * @throws ApiError, ConnectionError
 */
export async function namedKeys(
  context: Context,
  names: readonly string[],
  path: string,
  member: string,
): Promise<readonly string[]> {
  if (names.every((name) => name === name.trim())) return names;
  const { data, isUnreadable } = await read(context, path);
  return names.map((name) =>
    name === name.trim() || Object.hasOwn(data?.[member] ?? {}, name)
      ? name
      : choose(context, name, name.trim(), isUnreadable ? 'unknown' : 'absent'),
  );
}

function choose({ print }: Context, typed: string, trimmed: string, existence: Existence): string {
  if (existence === 'exists') return typed;
  const shown = JSON.stringify(typed);
  const reason = existence === 'absent' ? `Nothing can be read at ${shown}` : `It is unknown whether ${shown} exists`;
  print.error(`WARNING! ${reason}, so ${JSON.stringify(trimmed)} is used.`);
  return trimmed;
}

/** A token that may not read a name may still list its folder. */
async function existenceOf(context: Context, path: string, use: PathUse): Promise<Existence> {
  const isFolder = use === 'list' || use === 'scan';
  const paths = await readablePaths(context, path);
  for (const each of paths) {
    const { data, isUnreadable } = await read(context, each, isFolder ? { [use]: 'true' } : {});
    if (!isUnreadable) return data ? 'exists' : 'absent';
  }
  const { data, isUnreadable } = await read(context, posix.dirname(paths[0]), { list: 'true' });
  if (isUnreadable) return 'unknown';
  const keys = (data?.keys ?? []) as readonly string[];
  return keys.includes(posix.basename(path) + (isFolder ? '/' : '')) ? 'exists' : 'absent';
}

/** Where to look for a name. KV version 2 has several such routes, and others that cannot be read, as `destroy/`. */
async function readablePaths(context: Context, path: string): Promise<readonly [string, ...string[]]> {
  const { data } = await read(context, `sys/internal/ui/mounts/${path}`);
  const { path: mount = '', options } = (data ?? {}) as { path?: string; options?: { version?: string } | null };
  // A namespace may come before the mount.
  const prefix = path.slice(0, `/${path}`.indexOf(`/${mount}`) + mount.length);
  const name = /^[^/]+\/(.+)/.exec(path.slice(prefix.length))?.[1];
  if (options?.version !== '2' || name === undefined) return [path];
  return [`${prefix}metadata/${name}`, `${prefix}data/${name}`, `${prefix}subkeys/${name}`];
}

/** The 404 of a deleted version has data. */
async function read(
  { probe }: Context,
  path: string,
  query = {},
): Promise<{ readonly data: ApiResponse['data']; readonly isUnreadable?: boolean }> {
  try {
    return {
      data: (await probe.send({ method: 'GET', path, query, headers: NEVER_HELD, reportsWarnings: true }))?.data,
    };
  } catch (error) {
    if (!(error instanceof ApiError) || ![400, 403, 404, 405].includes(error.status)) throw error;
    return {
      data: error.isMissing ? error.body?.data : undefined,
      isUnreadable: !error.isMissing,
    };
  }
}
