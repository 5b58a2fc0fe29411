import { existsSync } from 'node:fs';
import { copyFile, link, readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { syncPath } from '@coffer/kernel';
import { isTable, isWal } from '../check-files.ts';
import { SYNCED_FILE } from './synced-file.ts';

/** Below the storage folder: a verified database that is to replace the present one, and one that is being written. */
export const REBUILT = 'rebuilt';
export const REBUILDING = 'rebuilding';

const isDatabaseFile = (name: string): boolean =>
  isTable(name) || isWal(name) || name === SYNCED_FILE || /^(?:CURRENT|MANIFEST-\d+)$/.test(name);

/** Where the database is that a node would start with. */
export const databaseFolder = (folder: string): string =>
  existsSync(join(folder, REBUILT)) ? join(folder, REBUILT) : folder;

/** The names of the files that hold a folder's data. All functions here throw errors of the file system. */
export async function databaseFiles(folder: string): Promise<string[]> {
  return (await readdir(folder)).filter(isDatabaseFile);
}

/** Puts the files of a database that is not open into another folder, too. Within a volume, that takes no space. */
export async function linkDatabase(from: string, to: string): Promise<void> {
  for (const name of await databaseFiles(from)) {
    const [source, target] = [join(from, name), join(to, name)];
    // Another volume, or one without hard links. Any other cause fails the copy, too.
    await link(source, target).catch(() => copyFile(source, target));
    await syncPath(target);
  }
  await syncPath(to);
}

/** `CURRENT` goes first: no node starts with what an interruption leaves. */
export async function deleteDatabase(folder: string): Promise<void> {
  for (const name of ['CURRENT', ...(await databaseFiles(folder))]) await rm(join(folder, name), { force: true });
  await syncPath(folder);
}

/** Replaces a folder's database with `REBUILT`. After an interruption, it can run again. The caller holds the lock. */
export async function installRebuilt(folder: string): Promise<void> {
  await deleteDatabase(folder);
  await linkDatabase(join(folder, REBUILT), folder);
  await rename(join(folder, REBUILT), join(folder, REBUILDING));
  await syncPath(folder);
  await discardRebuilding(folder);
}

/** Deletes what an interrupted rebuild has left. The caller holds the lock. */
export function discardRebuilding(folder: string): Promise<void> {
  return rm(join(folder, REBUILDING), { recursive: true, force: true });
}
