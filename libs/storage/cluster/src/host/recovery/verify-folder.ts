import { existsSync } from 'node:fs';
import { copyFile, mkdtemp, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { isWindows } from '@coffer/kernel';
import { isTable } from '../../disk/check-files.ts';
import { databaseFiles, databaseFolder } from '../../disk/files/database-files.ts';
import { isInUse } from '../../disk/files/lock-folder.ts';
import { openLevel } from '../../disk/open-level.ts';
import { verifyDatabase } from '../../disk/state-view.ts';

/**
 * `no-digest`: the files verify, but an earlier release wrote them. `unknown-end`: the records verify, but later
 * ones may be missing. `in-use`: nothing was checked.
 */
export type FolderVerdict = 'verified' | 'empty' | 'no-digest' | 'unknown-end' | 'in-use';

/**
 * Checks a stopped node's data as its start would. Opening a database changes it, so this opens a temporary one that
 * links to the tables.
 *
 * @throws StorageError in the words of the start; errors of the file system
 */
export async function verifyFolder(path: string): Promise<FolderVerdict> {
  const folder = resolve(databaseFolder(path));
  if (!existsSync(folder) || (await databaseFiles(folder)).length === 0) return 'empty';
  if (await isInUse(path)) return 'in-use';
  const scratch = await mkdtemp(join(tmpdir(), 'coffer-verify-'));
  try {
    for (const name of await databaseFiles(folder))
      await (isTable(name) && !isWindows ? symlink : copyFile)(join(folder, name), join(scratch, name));
    const { db, synced } = await openLevel(scratch, true);
    const { identity, expected } = await verifyDatabase(db, { batchMin: synced.batch }).finally(() => db.close());
    if (!expected) return identity ? 'no-digest' : 'empty';
    return synced.isCurrent ? 'verified' : 'unknown-end';
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}
