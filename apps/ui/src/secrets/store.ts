import { queryOptions } from '@tanstack/react-query';
import type { QueryClient } from '@tanstack/react-query';
import { differing, parseExact } from '@coffer/secret-files';
import type { Values } from '@coffer/secret-files';
import { ApiError, detailOf } from '../api/api-error.ts';
import { ask, askData, askText } from '../api/ask.ts';
import type { Mount } from '../api/mounts.ts';
import { keepsVersions } from '../api/mounts.ts';
import { nowMs } from '../clock.ts';
import type { Data, Responses } from '@coffer/api-types';
import { assertUnchanged } from '../api/conflict.ts';
import { withRecheck } from '../api/preconditions.ts';

/** Where a secret is. */
export interface Place {
  readonly mount: Mount;
  /** Within the mount. */
  readonly path: string;
}

export type VersionInfo = Omit<Metadata['versions'][string], 'created_by' | 'deleted_by'>;

/** Whether a version can be read no more. One that `delete_version_after` ends later still can. */
export const isGone = ({ destroyed, deletion_time: end }: Omit<VersionInfo, 'created_time'>): boolean =>
  destroyed || (end !== '' && new Date(end).getTime() <= nowMs());

export type Metadata = Data<'GET {kv}/metadata/{path}'>;

/** Values by their names. They are never kept: who asks takes one, and lets the others go. */
export type { Values };

type Written = Responses['POST {kv}/data/{path}'];

const versioned = ({ mount, path }: Place): { readonly kv: string; readonly path: string } => ({
  kv: mount.path,
  path,
});

/** A secret of a store that keeps no versions. */
const plain = ({ mount, path }: Place): { readonly kv1: string; readonly path: string } => ({ kv1: mount.path, path });

export const dataPath = ({ mount, path }: Place): string =>
  `${mount.path}${keepsVersions(mount) ? 'data/' : ''}${path}`;
export const metadataPath = ({ mount, path }: Place): string => `${mount.path}metadata/${path}`;
export const destroyPath = ({ mount, path }: Place): string => `${mount.path}destroy/${path}`;
export const subkeysPath = ({ mount, path }: Place): string => `${mount.path}subkeys/${path}`;

/** @throws ApiError */
export const readMetadata = (place: Place, signal: AbortSignal): Promise<Metadata> =>
  askData('GET {kv}/metadata/{path}', versioned(place), { signal });

export const metadataQuery = (place: Place) =>
  queryOptions({
    queryKey: ['metadata', place.mount.path, place.path],
    queryFn: ({ signal }) => readMetadata(place, signal),
  });

/** After a write. Lists are read again when somebody looks at them: they may be long. */
export async function forgetSecret(queries: QueryClient, { mount, path }: Place): Promise<void> {
  for (const kind of ['listed', 'layout'])
    await queries.invalidateQueries({ queryKey: [kind, mount.path], refetchType: 'none' });
  for (const kind of ['metadata', 'names']) await queries.invalidateQueries({ queryKey: [kind, mount.path, path] });
  await queries.invalidateQueries({ queryKey: ['listed', mount.path, 'cell', path] });
  await queries.invalidateQueries({ queryKey: ['exposed'] });
}

/** The names in the newest version of a secret. */
export interface Outline {
  readonly names: readonly string[];
  readonly version: number;
}

/** The names in a secret, without its values. @throws ApiError */
export async function readOutline(place: Place): Promise<Outline> {
  const asked = { ...versioned(place), depth: 1 };
  const { subkeys, metadata } = await askData('GET {kv}/subkeys/{path}', asked, { isBackground: true });
  return { names: Object.keys(subkeys ?? {}), version: metadata.version };
}

/** One approval or MFA code shows all keys of a secret. A write that is based on it needs check-and-set. */
export const FOR_DISPLAY = { isReusable: true } as const;

type ReadOptions = Partial<typeof FOR_DISPLAY> & { readonly isBackground?: true };

/** The same for who may only read the secret: its values are let go. @throws ApiError */
export async function learnOutline(place: Place, options: ReadOptions = FOR_DISPLAY): Promise<Outline> {
  const { values, version } = await readLatest(place, options);
  return { names: Object.keys(values), version };
}

/** The version that a read of data or subkeys failed on because it is deleted or destroyed. */
export function deletedVersionOf(error: unknown): number | undefined {
  if (!(error instanceof ApiError) || error.status !== 404) return undefined;
  return (error.data as Partial<Data<'GET {kv}/data/{path}'>> | undefined)?.metadata?.version;
}

/** @param version 0 for the newest @throws ApiError */
export async function readValues(place: Place, version = 0, options: ReadOptions = {}): Promise<Values> {
  if (!keepsVersions(place.mount)) {
    const text = await askText('GET {kv1}/{path}', plain(place), options);
    return (parseExact(text) as Responses['GET {kv1}/{path}']).data;
  }
  const text = await askText(
    'GET {kv}/data/{path}',
    { ...versioned(place), ...(version === 0 ? {} : { version }) },
    options,
  );
  return (parseExact(text) as Responses['GET {kv}/data/{path}']).data.data ?? {};
}

/** The latest values with their version, which is 0 in KV version 1. @throws ApiError */
export async function readLatest(
  place: Place,
  options: ReadOptions = {},
): Promise<{ readonly values: Values; readonly version: number }> {
  if (!keepsVersions(place.mount)) return { values: await readValues(place, 0, options), version: 0 };
  const text = await askText('GET {kv}/data/{path}', versioned(place), options);
  const { data } = parseExact(text) as { readonly data: Responses['GET {kv}/data/{path}']['data'] | null };
  if (!data) throw new ApiError(202, 'The request requires approval first');
  return { values: data.data ?? {}, version: data.metadata.version };
}

/** What becomes of keys: a new value each; null takes one away. */
export type Changes = ReadonlyMap<string, unknown>;

/** Sends a JSON merge patch. @param cas undefined if it is unknown @returns the new version @throws ApiError */
export const sendPatch = async (place: Place, data: Values, cas: number | undefined): Promise<number> =>
  written(
    await ask('PATCH {kv}/data/{path}', { ...versioned(place), ...(cas !== undefined && { options: { cas } }), data }),
  );

/** Changes some keys, if `cas` is still the newest version. @returns the new version @throws ApiError */
export async function patchSecret(place: Place, changes: Changes, cas: number, mayPatch: boolean): Promise<number> {
  if (mayPatch) return sendPatch(place, Object.fromEntries(changes), cas);
  const { values, version } = await readLatest(place, FOR_DISPLAY);
  const known = version === cas ? values : undefined;
  return writeSecret(place, await withChanges(place, changes, known), cas, known);
}

/** The whole secret as it is now, with some changes, as JSON. @param known saves the read @throws ApiError */
export async function withChanges(place: Place, changes: Changes, known?: Values): Promise<string> {
  const values = new Map<string, unknown>(Object.entries(known ?? (await readValues(place))));
  for (const [name, value] of changes) {
    if (value === null) values.delete(name);
    else values.set(name, value);
  }
  return JSON.stringify(Object.fromEntries(values));
}

/** @param replaced what the caller has just read, which is empty if nothing is there; undefined if it has not read */
const stillHolds = (place: Place, replaced: Values | undefined) => async (): Promise<void> => {
  if (replaced) assertUnchanged(replaced, (await readIfPresent(place)) ?? {});
};

/**
 * Writes a whole secret.
 *
 * @param data JSON, sent as it is
 * @param cas 0 for a new one
 * @param replaced see `stillHolds`: `cas` does not notice that a version was undeleted or destroyed
 * @throws ApiError
 */
export async function writeSecret(place: Place, data: string, cas: number, replaced?: Values): Promise<number> {
  const text = `{"options":{"cas":${String(cas)}},"data":${data}}`;
  const send = (): Promise<Written> => ask('POST {kv}/data/{path}', versioned(place), { text });
  return written(await withRecheck(stillHolds(place, replaced), send));
}

/**
 * Writes a whole secret where no versions are kept: what was there is lost.
 *
 * @param data JSON
 * @param replaced see `stillHolds`
 * @throws ApiError
 */
export async function overwriteSecret(place: Place, data: string, replaced: Values | undefined): Promise<void> {
  await withRecheck(stillHolds(place, replaced), () => ask('POST {kv1}/{path}', plain(place), { text: data }));
}

const readIfPresent = (place: Place): Promise<Values | undefined> =>
  readValues(place).catch((error: unknown) => {
    if (error instanceof ApiError && error.status === 404) return undefined;
    throw error;
  });

/** Makes a secret where there is none yet. @param data JSON @throws ApiError */
export async function makeSecret(place: Place, data: string): Promise<void> {
  const taken = `A secret already exists at ${place.path}`;
  if (!keepsVersions(place.mount)) {
    if (await isThere(place)) throw new ApiError(400, taken);
    return overwriteSecret(place, data, {});
  }
  try {
    await writeSecret(place, data, 0);
  } catch (error) {
    // With `cas` 0 the server refuses to write over what is there.
    if (detailOf(error, 'cas-mismatch')) throw new ApiError(400, taken);
    if (error instanceof ApiError && error.status === 400)
      throw new ApiError(400, `${taken}, or the server rejected the write: ${error.message}`);
    throw error;
  }
}

/** Whether a store that keeps no versions has a secret there; only who reads it learns that. @throws ApiError */
async function isThere(place: Place): Promise<boolean> {
  try {
    return (await readIfPresent(place)) !== undefined;
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 403) throw error;
    throw new ApiError(400, 'You cannot read this path, so the write could overwrite an existing secret');
  }
}

function written({ data }: { readonly data: Written['data'] | null }): number {
  if (!data) throw new ApiError(202, 'Nothing was written yet: the request requires approval');
  return data.version;
}

/** Deletes the newest version; it can be brought back. @throws ApiError */
export async function deleteNewest(place: Place): Promise<void> {
  await ask('DELETE {kv}/data/{path}', versioned(place));
}

/** @throws ApiError */
export async function undelete(place: Place, version: number): Promise<void> {
  await ask('POST {kv}/undelete/{path}', { ...versioned(place), versions: [version] });
}

/** Takes the values of a version away for good. @throws ApiError */
export async function destroyVersion(place: Place, version: number): Promise<void> {
  await ask('POST {kv}/destroy/{path}', { ...versioned(place), versions: [version] });
}

/** Takes a secret away for good, with all its versions and notes. @throws ApiError */
export async function destroySecret(place: Place): Promise<void> {
  await (keepsVersions(place.mount)
    ? ask('DELETE {kv}/metadata/{path}', versioned(place))
    : ask('DELETE {kv1}/{path}', plain(place)));
}

/** Names whose values differ between two versions; the values are let go. @throws ApiError */
export async function changedNames(
  place: Place,
  from: number,
  to: number,
): Promise<{ changed: readonly string[]; same: number }> {
  const [before, after] = await Promise.all([readValues(place, from), readValues(place, to)]);
  const changed = differing(before, after);
  return { changed, same: new Set([...Object.keys(before), ...Object.keys(after)]).size - changed.length };
}
