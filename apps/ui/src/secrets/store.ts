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
import type { CallOptions } from '../api/call.ts';
import { checkedWrite, ifMatch } from '../api/preconditions.ts';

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
export const readMetadata = (place: Place, signal?: AbortSignal): Promise<Metadata> =>
  askData('GET {kv}/metadata/{path}', versioned(place), signal && { signal });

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

/** One approval or MFA code shows all keys of a secret. A write that is based on it must pass it as `replaced`. */
export const FOR_DISPLAY = { isReusable: true } as const;

type ReadOptions = Partial<typeof FOR_DISPLAY> & Pick<CallOptions, 'onEtag'> & { readonly isBackground?: true };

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

/** What a read found; no values if the secret is missing or deleted. */
export interface Stored {
  readonly values: Values;
  readonly etag: string | undefined;
}

/** The latest values with their version, which is 0 in KV version 1. @throws ApiError */
export async function readLatest(place: Place, how: ReadOptions = {}): Promise<Stored & { readonly version: number }> {
  let etag: string | undefined;
  const options: ReadOptions = { ...how, onEtag: (received) => (etag = received) };
  if (!keepsVersions(place.mount)) return { values: await readValues(place, 0, options), version: 0, etag };
  const text = await askText('GET {kv}/data/{path}', versioned(place), options);
  const { data } = parseExact(text) as { readonly data: Responses['GET {kv}/data/{path}']['data'] | null };
  if (!data) throw new ApiError(202, 'The request requires approval first');
  return { values: data.data ?? {}, version: data.metadata.version, etag };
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
  const shown = await readLatest(place, FOR_DISPLAY);
  const stored = shown.version === cas ? shown : await readLatest(place);
  return writeSecret(place, withChanges(stored, changes), cas, stored);
}

/** The whole secret with some changes, as JSON. */
export function withChanges(stored: Stored, changes: Changes): string {
  const values = new Map<string, unknown>(Object.entries(stored.values));
  for (const [name, value] of changes) {
    if (value === null) values.delete(name);
    else values.set(name, value);
  }
  return JSON.stringify(Object.fromEntries(values));
}

/** @param replaced what the caller has read, if anything @throws ApiError if the secret has changed since */
function unlessChanged<T>(
  place: Place,
  replaced: Stored | undefined,
  write: (condition: Pick<CallOptions, 'headers'>) => Promise<T>,
): Promise<T> {
  if (!replaced) return write({});
  if (replaced.etag !== undefined)
    return write({ headers: ifMatch(replaced.etag) }).catch((error: unknown) => {
      const mismatch = detailOf(error, 'cas-mismatch');
      throw mismatch ? new ApiError(400, 'Somebody else changed this secret in the meantime', [mismatch]) : error;
    });
  return checkedWrite(
    async () => assertUnchanged(replaced.values, (await readIfPresent(place)).values),
    () => write({}),
  );
}

/**
 * Writes a whole secret.
 *
 * @param data JSON, sent as it is
 * @param cas 0 for a new one
 * @param replaced see `unlessChanged`: `cas` does not notice that a version was undeleted or destroyed
 * @throws ApiError
 */
export async function writeSecret(place: Place, data: string, cas: number, replaced?: Stored): Promise<number> {
  const text = `{"options":{"cas":${String(cas)}},"data":${data}}`;
  return written(
    await unlessChanged(place, replaced, (condition) =>
      ask('POST {kv}/data/{path}', versioned(place), { text, ...condition }),
    ),
  );
}

/**
 * Writes a whole secret where no versions are kept: what was there is lost.
 *
 * @param data JSON
 * @param replaced see `unlessChanged`
 * @throws ApiError
 */
export async function overwriteSecret(place: Place, data: string, replaced: Stored | undefined): Promise<void> {
  await unlessChanged(place, replaced, (condition) =>
    ask('POST {kv1}/{path}', plain(place), { text: data, ...condition }),
  );
}

const readIfPresent = (place: Place, options?: ReadOptions): Promise<Stored & { readonly isAbsent?: true }> =>
  readLatest(place, options).catch((error: unknown) => {
    if (error instanceof ApiError && error.status === 404) return { values: {}, etag: error.etag, isAbsent: true };
    throw error;
  });

/** As `writeSecret`, if version `cas` is still deleted, or still not. @throws ApiError */
export async function replaceSecret(place: Place, data: string, cas: number, wasDeleted: boolean): Promise<number> {
  const stored = await readIfPresent(place, FOR_DISPLAY);
  if ((stored.isAbsent ?? false) !== wasDeleted)
    throw new ApiError(400, `Somebody else ${wasDeleted ? 'undeleted or replaced' : 'deleted'} version ${String(cas)}`);
  return writeSecret(place, data, cas, stored);
}

/** Makes a secret where there is none yet. @param data JSON @throws ApiError */
export async function makeSecret(place: Place, data: string): Promise<void> {
  const taken = `A secret already exists at ${place.path}`;
  if (!keepsVersions(place.mount)) {
    const stored = await readIfPresent(place).catch((error: unknown) => {
      if (!(error instanceof ApiError) || error.status !== 403) throw error;
      throw new ApiError(400, 'You cannot read this path, so the write could overwrite an existing secret');
    });
    if (!stored.isAbsent) throw new ApiError(400, taken);
    return overwriteSecret(place, data, stored);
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
