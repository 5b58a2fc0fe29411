import type { MaybePromise } from '@coffer/kernel';
import type { MountEvent, StorageView } from '@coffer/sdk';
import type { Kv2 } from './kv2.ts';
import type { KeyRecord } from './records.ts';

/** What Vault's engine tells of versions, each under its own name. */
const LISTS = { delete: 'deleted_versions', undelete: 'undeleted_versions', destroy: 'destroyed_versions' } as const;

/** A version was added, or the newest one deleted. */
export function tellNewest(
  { mount }: Kv2,
  view: StorageView,
  operation: 'data-write' | 'data-patch' | 'data-delete',
  path: string,
  key: KeyRecord,
): MaybePromise<void> {
  const place = `data/${path}`;
  return mount.events.send(view, {
    type: `kv-v2/${operation}`,
    path: place,
    ...(operation === 'data-delete' ? {} : { dataPath: place }),
    modified: true,
    details: numbersOf(key),
  });
}

/** Versions were deleted, brought back or destroyed. */
export function tellVersions(
  { mount }: Kv2,
  view: StorageView,
  operation: keyof typeof LISTS,
  path: string,
  key: KeyRecord,
  versions: readonly number[],
): MaybePromise<void> {
  return mount.events.send(view, {
    type: `kv-v2/${operation}`,
    path: `${operation}/${path}`,
    ...(operation === 'undelete' ? { dataPath: `data/${path}` } : {}),
    modified: true,
    details: { ...numbersOf(key), [LISTS[operation]]: JSON.stringify(versions) },
  });
}

/** Settings were changed, or a secret is gone with them. @param path below the mount */
export function tellSettings(
  { mount }: Kv2,
  view: StorageView,
  operation: 'config-write' | 'metadata-write' | 'metadata-patch' | 'metadata-delete',
  path: string,
): MaybePromise<void> {
  const dataPath = operation === 'metadata-delete' ? {} : { dataPath: path };
  return mount.events.send(view, { type: `kv-v2/${operation}`, path, ...dataPath, modified: true });
}

const numbersOf = ({ currentVersion, oldestVersion }: KeyRecord): Record<string, string> => ({
  current_version: String(currentVersion),
  oldest_version: String(oldestVersion),
});

/** The path of an event begins with its section, such as `data/`. */
export const secretOfEvent = ({ path }: Pick<MountEvent, 'path'>): string | undefined =>
  path.includes('/') ? path.slice(path.indexOf('/') + 1) : undefined;
