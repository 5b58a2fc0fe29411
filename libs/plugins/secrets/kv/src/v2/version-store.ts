import { parseExactJson } from '@coffer/kernel';
import { collection, expiryChanges } from '@coffer/sdk';
import type { ReadableView, StorageView } from '@coffer/sdk';
import { keyRecords, recordBytes } from './records.ts';
import type { VersionData, VersionRecord } from './records.ts';

/**
 * The data of a version lies in its key's packed record up to so many bytes of JSON. Each write of the key encrypts and
 * replicates it again. Ten such versions make a record about as large as a plain one without data. At 400 bytes each,
 * three nodes spent as much as they saved, and at 1,000 twice as much as without.
 */
const INSIDE_BYTES_MAX = 160;
/** For keys that keep more than ten versions. */
const ALL_INSIDE_BYTES_MAX = 10 * INSIDE_BYTES_MAX;

/** Data that does not lie in its key's record. Named `<path>/<version>`: the last segment is always the version. */
const versionRecords = collection<{ readonly data: VersionData }>('versions/', 'exact');

const versionName = (path: string, version: number): string => `${path}/${String(version)}`;

/** Whether the JSON of a new version may lie in a packed record, beside the versions that stay. */
export function fitsInside(json: string, others: readonly VersionRecord[]): boolean {
  let bytes = Buffer.byteLength(json);
  if (bytes > INSIDE_BYTES_MAX) return false;
  for (const { inside } of others) if (inside !== undefined) bytes += Buffer.byteLength(inside);
  return bytes <= ALL_INSIDE_BYTES_MAX;
}

/** Gives the data of a version a record of its own. */
export function putData(view: StorageView, path: string, version: number, json: string): void {
  view.put(versionRecords.key(versionName(path, version)), recordBytes(`{"data":${json}}`));
}

/** The data of a version, wherever it lies; undefined where there is none. */
export async function getData(
  view: ReadableView,
  path: string,
  { version, inside }: VersionRecord,
): Promise<VersionData | undefined> {
  if (inside !== undefined) return parseExactJson(inside) as VersionData;
  const stored = await versionRecords.get(view, versionName(path, version));
  return stored?.data;
}

/** Deletes the data's own record, if it has one. Data inside goes when the key's record is written without it. */
export function deleteData(view: StorageView, path: string, { version, inside }: VersionRecord): void {
  if (inside === undefined) versionRecords.delete(view, versionName(path, version));
}

/** Deletes a key whose record cannot tell which versions it has, nor whether it has an expiry date. */
export async function deleteDamaged(view: StorageView, path: string): Promise<void> {
  for (const name of await versionRecords.list(view, `${path}/`))
    if (!name.endsWith('/')) versionRecords.delete(view, `${path}/${name}`);
  keyRecords.delete(view, path);
  expiryChanges.put(view, path, true);
}
