import { readdir } from 'node:fs/promises';
import { loopShare } from '@coffer/kernel';
import { StorageError } from '@coffer/storage';
import { isTable, isWal } from '../check-files.ts';
import { unlessMissing } from '../files/unless-missing.ts';
import { versionsIn } from '../salvage.ts';
import { checksumOf } from './digest.ts';
import { KeyIndex } from './key-index.ts';

const PASSES_MAX = 5;

/**
 * The keys of an index of which no file has an intact record. It reads the files itself: LevelDB may abort on a damaged
 * table, and the node would not start again.
 *
 * @throws StorageError `conflict` if compactions keep moving the records; errors of the file system
 */
export async function damagedKeys(folder: string, prefix: string, index: KeyIndex): Promise<readonly string[]> {
  const expected = index.freeze();
  const intact = new KeyIndex();
  for (let pass = 0, hasMoved = true; hasMoved; pass++) {
    if (pass === PASSES_MAX) throw new StorageError('conflict', 'compactions kept moving the records');
    hasMoved = false;
    for (const name of (await readdir(folder)).filter((each) => isTable(each) || isWal(each))) {
      const versions = await versionsIn(folder, name).catch(unlessMissing);
      hasMoved ||= versions === undefined;
      for (const { key: stored, value } of versions ?? []) {
        if (!value || stored.toString('utf8', 0, prefix.length) !== prefix) continue;
        const key = stored.toString('utf8', prefix.length);
        if (checksumOf(key, value) === expected.get(key)) intact.set(key, 0);
        await loopShare();
      }
    }
  }
  const damaged: string[] = [];
  for (const key of expected.from('')) {
    if (intact.get(key) === undefined && index.get(key) === expected.get(key)) damaged.push(key);
    await loopShare();
  }
  return damaged;
}
