import { constants, existsSync } from 'node:fs';
import { mkdtemp, open, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { isWindows } from '@coffer/kernel';
import { StorageError } from '@coffer/storage';
import { loadLevel } from './load-level.ts';

/** A server, or another command, has the database open. */
export class FolderInUseError extends StorageError {
  constructor() {
    super('disk', 'the storage directory is in use by another process');
  }
}

/** Whether LevelDB failed to open because of its lock. */
export const isLockError = (error: unknown): boolean =>
  (error as { cause?: { code?: unknown } }).cause?.code === 'LEVEL_LOCKED';

/**
 * Holds LevelDB's lock without opening the database, which may be damaged. Node has no `fcntl`, so an empty database
 * takes the lock through a link. It keeps out other processes only.
 *
 * @param scratchParent takes that database
 * @throws FolderInUseError; errors of the file system; what `work` throws
 */
export async function whileLocked<T>(folder: string, work: () => Promise<T>, scratchParent = folder): Promise<T> {
  if (isWindows) return whileOpenExclusively(join(folder, 'LOCK'), work);
  const Level = await loadLevel();
  const scratch = await mkdtemp(join(scratchParent, 'coffer-lock-'));
  try {
    await symlink(resolve(folder, 'LOCK'), join(scratch, 'LOCK'));
    const db = new Level(scratch);
    await db.open().catch((error: unknown) => {
      throw isLockError(error) ? new FolderInUseError() : error;
    });
    return await work().finally(() => db.close());
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** Node does not export this flag of libuv. */
const UV_FS_O_EXLOCK = 0x1000_0000;

/** LevelDB's lock on Windows, where a symbolic link needs a privilege. */
async function whileOpenExclusively<T>(path: string, work: () => Promise<T>): Promise<T> {
  const lock = await open(path, constants.O_RDWR | constants.O_CREAT | UV_FS_O_EXLOCK).catch((error: unknown) => {
    throw (error as NodeJS.ErrnoException).code === 'EBUSY' ? new FolderInUseError() : error;
  });
  return work().finally(() => lock.close());
}

/** Whether another process is known to have the database open. Nothing in the folder changes. */
export async function isInUse(folder: string): Promise<boolean> {
  if (!existsSync(join(folder, 'LOCK'))) return false;
  // The lock cannot be tried on a read-only volume, for example.
  return whileLocked(folder, () => Promise.resolve(false), tmpdir()).catch(
    (error: unknown) => error instanceof FolderInUseError,
  );
}
