import {
  chmodSync,
  closeSync,
  fchmodSync,
  lstatSync,
  openSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { isFsGroupVolume, makeFoldersSync, writeIfSpecial } from '@coffer/kernel';
import type { Log } from '@coffer/kernel';

const OTHERS = 0o077;

/** To be called before any file is made: from then on, new files and folders are their owner's alone. */
export function keepFilesPrivate(): void {
  process.umask(OTHERS);
}

/**
 * Writes a file anew. What lay there is removed first, so that no link is followed and no old permissions stay.
 * Special files are left to `writeIfSpecial`.
 *
 * @param mode as it is to be, whatever the process's mask says
 * @throws NodeJS.ErrnoException
 */
export function writeAnew(path: string, text: string, mode: number): void {
  if (writeIfSpecial(path, text)) return;
  rmSync(path, { force: true });
  const file = openSync(path, 'wx', mode);
  try {
    fchmodSync(file, mode);
    writeFileSync(file, text);
  } finally {
    closeSync(file);
  }
}

/**
 * Makes the folder of the store where it is missing, and closes it to other users. Where it belongs to somebody else it
 * stays open, and the log says so unless it is a pod's volume; the files in it are closed then.
 *
 * @throws NodeJS.ErrnoException
 */
export function prepareFolder(folder: string, log: Log): void {
  makeFoldersSync(folder, 0o700);
  const stats = statSync(folder);
  const { mode } = stats;
  if ((mode & OTHERS) === 0) return;
  try {
    chmodSync(folder, mode & ~OTHERS & 0o7777);
  } catch (error) {
    closeFiles(folder);
    if (isFsGroupVolume(stats)) return;
    log.warn('the storage directory is accessible to other users: make the server its owner, with mode 700', {
      folder,
      mode: (mode & 0o7777).toString(8),
      error,
    });
  }
}

/** Takes other users' permissions from the files that this user owns. */
function closeFiles(folder: string): void {
  const self = process.geteuid?.();
  for (const name of readdirSync(folder)) {
    const path = join(folder, name);
    const { mode, uid } = lstatSync(path);
    const isOwn = uid === self && (mode & 0o170000) === 0o100000;
    if (isOwn && (mode & OTHERS) !== 0) chmodSync(path, mode & ~OTHERS & 0o7777);
  }
}
