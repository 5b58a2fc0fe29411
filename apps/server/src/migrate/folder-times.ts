import { readdir, stat, utimes } from 'node:fs/promises';
import { join } from 'node:path';

/** Files of LevelDB that hold data. */
const DATA_FILE = /^\d+\.(?:log|ldb)$/;

/**
 * When a server last wrote to a storage folder, as the times of its files have it.
 *
 * @returns undefined for a folder without data
 * @throws errors of the file system as they are
 */
export async function lastWriteIn(folder: string): Promise<Date | undefined> {
  const times = (await dataFiles(folder)).map(({ changed }) => changed.getTime());
  return times.length === 0 ? undefined : new Date(Math.max(...times));
}

/**
 * LevelDB writes files anew when it is opened: they get the time of the last write back, which would otherwise be lost
 * to the next run.
 */
export async function setBackTimes(folder: string, lastWrite: Date): Promise<void> {
  for (const { path, changed } of await dataFiles(folder))
    if (changed > lastWrite) await utimes(path, lastWrite, lastWrite);
}

async function dataFiles(folder: string): Promise<readonly { readonly path: string; readonly changed: Date }[]> {
  const paths = (await readdir(folder)).filter((name) => DATA_FILE.test(name)).map((name) => join(folder, name));
  return Promise.all(paths.map(async (path) => ({ path, changed: (await stat(path)).mtime })));
}
