import { mountOfRecord } from '@coffer/core-mounts';
import type { Fork } from '@coffer/replication';
import type { Reader } from '@coffer/storage';
import { inTurns } from '../comparison/in-turns.ts';
import type { PresentState } from '../comparison/present-state.ts';

/**
 * Recognizes an object that this site deleted, under the key that the new primary has moved it to: a mount in another
 * namespace, or a record of an upgraded mount. Both sites lack its former key, so that shows no difference.
 */
export async function movedRecordCheck(
  storage: Pick<Reader, 'get'>,
  replaced: PresentState,
  { written }: Fork,
): Promise<(key: string) => boolean> {
  const [uuids, keys] = [new Set<string>(), new Set<string>()];
  for await (const [key, { deletes }] of inTurns(written)) {
    if (deletes === 0) continue;
    const mount = mountOfRecord(key);
    if (mount) uuids.add(mount.uuid);
    const upgraded = await replaced.upgradedKey(key);
    if (upgraded !== undefined && !(await storage.get(key))) keys.add(upgraded);
  }
  return (key) => keys.has(key) || uuids.has(mountOfRecord(key)?.uuid ?? '');
}
