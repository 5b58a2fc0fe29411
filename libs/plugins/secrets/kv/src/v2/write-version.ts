import type { StorageView } from '@coffer/sdk';
import { deletionMs, keyRecords, versionLimit } from './records.ts';
import type { Author, KeyRecord, Kv2Config, VersionData } from './records.ts';
import { deleteData, fitsInside, putData } from './version-store.ts';

/** A time that is further ahead is that of a wrong clock, and later versions must not inherit it. */
const LEAD_MS_MAX = 60_000;

/** Later than that of the previous version, even in one millisecond, so that `cas_created_time` tells them apart. */
function createdMsAfter({ versions }: KeyRecord, nowMs: number): number {
  const nextMs = (versions.at(-1)?.createdMs ?? 0) + 1;
  return nextMs > nowMs && nextMs - nowMs <= LEAD_MS_MAX ? nextMs : nowMs;
}

/** Adds a version to a key and lets the oldest fall off; data and metadata of those that do are deleted. */
export function writeVersion(
  view: StorageView,
  path: string,
  key: KeyRecord,
  config: Kv2Config,
  data: VersionData,
  nowMs: number,
  createdBy?: Author,
): KeyRecord {
  const version = key.currentVersion + 1;
  const kept = versionLimit(config, key);
  const isFull = version - key.oldestVersion >= kept;
  const oldestVersion = isFull ? version - kept + 1 : key.oldestVersion;
  const versions = [];
  for (const record of key.versions) {
    if (isFull && record.version < oldestVersion) deleteData(view, path, record);
    else versions.push(record);
  }
  const json = JSON.stringify(data);
  const inside = fitsInside(json, versions) ? json : undefined;
  if (inside === undefined) putData(view, path, version, json);
  const deletedMs = deletionMs(nowMs, config, key);
  const createdMs = createdMsAfter(key, nowMs);
  versions.push({ version, createdMs, deletedMs, destroyed: false, createdBy, deletedBy: undefined, inside });
  const after: KeyRecord = {
    ...key,
    isPacked: true,
    currentVersion: version,
    oldestVersion,
    versions,
    updatedMs: createdMs,
    updatedBy: undefined,
  };
  keyRecords.put(view, path, after);
  return after;
}
