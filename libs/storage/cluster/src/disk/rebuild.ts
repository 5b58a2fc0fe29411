import { mkdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { syncPath } from '@coffer/kernel';
import { REBUILDING, REBUILT, discardRebuilding } from './files/database-files.ts';
import { manifestName, numberOf } from './files/manifest-file.ts';
import { writeSynced } from './files/synced-file.ts';
import { levelError, openLevel, type Level } from './open-level.ts';
import { readRange } from './read-range.ts';
import { verifyDatabase } from './state-view.ts';
import { FIRST_KEY, LAST_KEY } from './table-slices.ts';

/**
 * Writes a new database below a storage folder, and verifies it. It replaces the present one when the folder is next
 * opened. A failure leaves nothing behind.
 *
 * @param fill writes the records, and returns the batch that they must have reached
 * @throws StorageError `corrupt`, `disk`
 */
export async function buildDatabase<T extends { readonly batch: number }>(
  folder: string,
  fill: (db: Level) => Promise<T>,
): Promise<T> {
  const path = join(folder, REBUILDING);
  try {
    await discardRebuilding(folder);
    await mkdir(path, { mode: 0o700 });
    const { db } = await openLevel(path, true);
    let filled: T;
    try {
      filled = await fill(db);
      const { batch } = await verifyDatabase(db, { batchMin: filled.batch });
      await writeSynced(path, { batch, emptyWal: 0, manifest: numberOf((await manifestName(path)) ?? '') }, 0);
    } finally {
      await db.close();
    }
    await syncPath(path);
    await rename(path, join(folder, REBUILT));
    await syncPath(folder);
    return filled;
  } catch (error) {
    await discardRebuilding(folder);
    throw levelError('the database could not be rebuilt', error);
  }
}

/** Copies every record of a database that nothing writes to. @throws what LevelDB says */
export async function copyRecords(from: Level, to: Level): Promise<void> {
  for await (const records of readRange(from, { gte: FIRST_KEY, lt: LAST_KEY })) {
    const batch = to.batch();
    for (const [key, value] of records) batch.put(key, value);
    await batch.write({ sync: true });
  }
}
