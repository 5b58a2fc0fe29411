import type { SyncSource } from '@coffer/sdk';
import { isGone, keyRecords, versionOf } from './records.ts';
import { secretOfEvent } from './tell.ts';
import { getData } from './version-store.ts';

/** Secrets sync copies the current version. */
export const syncSource: SyncSource = {
  readPath: (name) => `data/${name}`,
  nameOf: secretOfEvent,
  async read(view, name, nowMs) {
    const key = await keyRecords.get(view, name);
    const current = key && versionOf(key, key.currentVersion);
    if (!current || isGone(current, nowMs)) return undefined;
    const data = await getData(view, name, current);
    if (data === undefined) throw new Error(`the data of version ${String(current.version)} is missing from storage`);
    return { data: data ?? {}, changedMs: current.createdMs, expiresMs: current.deletedMs || undefined };
  },
};
