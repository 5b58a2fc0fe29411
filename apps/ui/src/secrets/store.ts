import { queryOptions } from '@tanstack/react-query';
import { parseExact } from '@coffer/secret-files';
import type { Values } from '@coffer/secret-files';
import { ApiError, detailOf } from '../api/api-error.ts';
import { ask, askData, askText } from '../api/ask.ts';
import type { Mount } from '../api/mounts.ts';
import { keepsVersions } from '../api/mounts.ts';
import { nowMs } from '../clock.ts';
import type { Data, Responses } from '@coffer/api-types';
import { callText } from '../api/call.ts';
import type { CallOptions } from '../api/call.ts';
import { changedFields } from '../api/conflict.ts';
import { checkedWrite, ifMatch } from '../api/preconditions.ts';
import { unseenChange, writeAfterCheck } from '../api/unseen-change.ts';
import type { FreshRead } from '../api/unseen-change.ts';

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

/** The names in the newest version of a secret. */
export interface Outline {
  readonly names: readonly string[];
  readonly version: number;
  /** When that version was written; undefined in KV version 1. */
  readonly writtenAt: string | undefined;
  /** Of the read of the values, if the names come from one. */
  readonly valuesEtag?: string | undefined;
}

/** The names in a secret, without its values. @throws ApiError */
export async function readOutline(place: Place): Promise<Outline> {
  const asked = { ...versioned(place), depth: 1 };
  const { subkeys, metadata } = await askData('GET {kv}/subkeys/{path}', asked, { isBackground: true });
  return { names: Object.keys(subkeys ?? {}), version: metadata.version, writtenAt: metadata.created_time };
}

/** One approval or MFA code shows all keys of a secret. A write that is based on it must carry its ETag. */
export const FOR_DISPLAY = { isReusable: true } as const;

type ReadOptions = Partial<typeof FOR_DISPLAY> & Pick<CallOptions, 'onEtag'> & { readonly isBackground?: true };

/** The same for who may only read the secret: its values are let go. @throws ApiError */
export async function learnOutline(place: Place): Promise<Outline> {
  const { values, version, writtenAt, etag } = await readLatest(place, { isBackground: true });
  return { names: Object.keys(values), version, writtenAt, valuesEtag: etag };
}

/** The version that a read of data or subkeys failed on because it is deleted or destroyed. */
export function deletedVersionOf(error: unknown): number | undefined {
  if (!(error instanceof ApiError) || error.status !== 404) return undefined;
  return (error.data as Partial<Data<'GET {kv}/data/{path}'>> | undefined)?.metadata?.version;
}

/** What a read found; no values if the secret is missing or deleted. */
export interface Stored {
  readonly values: Values;
  readonly etag: string | undefined;
}

/** Its version is 0 in KV version 1. */
type StoredVersion = Stored & Omit<Outline, 'names' | 'valuesEtag'>;

/** @param version 0 for the latest @throws ApiError */
export async function readVersion(place: Place, version: number, how: ReadOptions = {}): Promise<StoredVersion> {
  let etag: string | undefined;
  const options: ReadOptions = { ...how, onEtag: (received) => (etag = received) };
  if (!keepsVersions(place.mount)) {
    const text = await askText('GET {kv1}/{path}', plain(place), options);
    return { values: (parseExact(text) as Responses['GET {kv1}/{path}']).data, version: 0, writtenAt: undefined, etag };
  }
  const asked = { ...versioned(place), ...(version === 0 ? {} : { version }) };
  const text = await askText('GET {kv}/data/{path}', asked, options);
  const { data } = parseExact(text) as { readonly data: Responses['GET {kv}/data/{path}']['data'] | null };
  if (!data) throw new ApiError(202, 'The request requires approval first');
  return { values: data.data ?? {}, version: data.metadata.version, writtenAt: data.metadata.created_time, etag };
}

/** @throws ApiError */
export const readLatest = (place: Place, how?: ReadOptions): Promise<StoredVersion> => readVersion(place, 0, how);

/** @param version 0 for the latest @throws ApiError */
export const readValues = async (place: Place, version = 0, how?: ReadOptions): Promise<Values> =>
  (await readVersion(place, version, how)).values;

/** The state of a secret that a write expects to find. */
export interface Expected {
  /** The latest version, even if it is deleted; 0 for a new secret. */
  readonly version: number;
  /** When that version was written; undefined if it is deleted or there is none. */
  readonly writtenAt?: string | undefined;
  /** Of a read of the values, if there was one. */
  readonly etag?: string | undefined;
}

/** `cas` alone does not notice that a secret was recreated or undeleted. An ETag does, and so does the time. */
function optionsOf({ version, writtenAt, etag }: Expected): Readonly<Record<string, string | number>> {
  if (etag !== undefined || version === 0) return { cas: version };
  return { cas: version, cas_created_time: writtenAt ?? 'deleted' };
}

const conditionOf = (expected: Expected | undefined): Pick<CallOptions, 'headers'> =>
  expected?.etag === undefined ? {} : { headers: ifMatch(expected.etag) };

/** Puts a failed check-and-set in the user's words. @throws ApiError */
async function unlessChanged<T>(write: Promise<T>): Promise<T> {
  try {
    return await write;
  } catch (error) {
    const mismatch = detailOf(error, 'cas-mismatch');
    throw mismatch ? new ApiError(400, 'Somebody else changed this secret in the meantime', [mismatch]) : error;
  }
}

/**
 * Sends a JSON merge patch.
 *
 * @param expected undefined only after `confirmBlindWrite`
 * @returns the new version
 * @throws ApiError
 */
export async function sendPatch(place: Place, data: Values, expected: Expected | undefined): Promise<number> {
  const fields = { ...versioned(place), ...(expected && { options: optionsOf(expected) }), data };
  return written(await unlessChanged(ask('PATCH {kv}/data/{path}', fields, conditionOf(expected))));
}

/** Writes a whole secret. @param data JSON, sent as it is @returns the new version @throws ApiError */
export async function writeSecret(place: Place, data: string, expected: Expected): Promise<number> {
  const text = `{"options":${JSON.stringify(optionsOf(expected))},"data":${data}}`;
  const write = ask('POST {kv}/data/{path}', versioned(place), { text, ...conditionOf(expected) });
  return written(await unlessChanged(write));
}

/**
 * Writes a whole secret where no versions are kept: what was there is lost.
 *
 * @param data JSON
 * @param etag of the read that the write rests on
 * @throws ApiError; 409 without a write if that read had no ETag
 */
export async function overwriteSecret(place: Place, data: string, etag: string | undefined): Promise<void> {
  await unlessChanged(ask('POST {kv1}/{path}', plain(place), { text: data, headers: ifMatch(etag) }));
}

const readIfPresent = (place: Place): Promise<Stored & { readonly isAbsent?: true }> =>
  readLatest(place).catch((error: unknown) => {
    if (error instanceof ApiError && error.status === 404) return { values: {}, etag: error.etag, isAbsent: true };
    throw error;
  });

/** Makes a secret where there is none yet. @param data JSON @throws ApiError */
export async function makeSecret(place: Place, data: string): Promise<void> {
  const taken = `A secret already exists at ${place.path}`;
  if (!keepsVersions(place.mount)) {
    const stored = await readIfPresent(place).catch((error: unknown) => {
      if (!(error instanceof ApiError) || error.status !== 403) throw error;
      throw new ApiError(400, 'You cannot read this path, so the write could overwrite an existing secret');
    });
    if (!stored.isAbsent) throw new ApiError(400, taken);
    return overwriteSecret(place, data, stored.etag);
  }
  try {
    await writeSecret(place, data, { version: 0 });
  } catch (error) {
    // With `cas` 0 the server refuses to write over what is there.
    if (detailOf(error, 'cas-mismatch')) throw new ApiError(400, taken);
    throw error;
  }
}

function written({ data }: { readonly data: Written['data'] | null }): number {
  if (!data) throw new ApiError(202, 'Nothing was written yet: the request requires approval');
  return data.version;
}

/** Deletes the newest version; it can be brought back. @throws ApiError */
export async function deleteNewest(place: Place, expected: Expected): Promise<void> {
  const query = { options: JSON.stringify(optionsOf(expected)) };
  await unlessChanged(callText('DELETE', dataPath(place), { query, template: '{kv}/data/{path}' }));
}

/** @throws ApiError 409 if the secret is gone */
const readMetadataAgain = (place: Place, options?: FreshRead): Promise<Metadata> =>
  askData('GET {kv}/metadata/{path}', versioned(place), options).catch((error: unknown) => {
    throw error instanceof ApiError && error.status === 404 ? unseenChange('secret') : error;
  });

/** A secret that is destroyed and created again repeats its version numbers. @throws ApiError */
async function assertNotRecreated(place: Place, seen: Metadata, options: FreshRead): Promise<void> {
  if ((await readMetadataAgain(place, options)).created_time !== seen.created_time) throw unseenChange('secret');
}

/** @throws ApiError 409 if the version is destroyed or no longer kept, or if the secret was recreated */
export async function undelete(place: Place, version: number, seen: Metadata): Promise<void> {
  // Without this header, the server reports a success for a version that does not exist.
  const headers = { 'x-coffer-confirm': 'true' };
  const fields = { ...versioned(place), versions: [version] };
  try {
    await writeAfterCheck(
      (options) => assertNotRecreated(place, seen, options),
      (condition) => ask('POST {kv}/undelete/{path}', fields, { headers: { ...condition, ...headers } }),
    );
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 400) throw error;
    throw new ApiError(409, error.message, error.details);
  }
}

/** Takes the values of a version away for good. @throws ApiError 409 if the secret was recreated */
export async function destroyVersion(place: Place, version: number, seen: Metadata): Promise<void> {
  await writeAfterCheck(
    (options) => assertNotRecreated(place, seen, options),
    (headers) => ask('POST {kv}/destroy/{path}', { ...versioned(place), versions: [version] }, { headers }),
  );
}

/** Takes a secret away for good, with all its versions and notes, unless they have changed. @throws ApiError */
export async function destroyVersionedSecret(place: Place, seen: Metadata): Promise<void> {
  const check = async (): Promise<void> => {
    if (changedFields(seen, await readMetadataAgain(place)).length > 0) throw unseenChange('secret');
  };
  await checkedWrite(check, () => ask('DELETE {kv}/metadata/{path}', versioned(place)));
}

/**
 * Takes a secret away for good where no versions are kept.
 *
 * @param seen the read whose keys the page showed; undefined if it showed none
 * @throws ApiError
 */
export async function destroyPlainSecret(place: Place, seen: Pick<Expected, 'etag'> | undefined): Promise<void> {
  await unlessChanged(ask('DELETE {kv1}/{path}', plain(place), seen && { headers: ifMatch(seen.etag) }));
}
