import { existsSync } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { makeFolders, memoryBytesMax } from '@coffer/kernel';
import { StorageError } from '@coffer/storage';
import type { Level as LevelDatabase } from 'level';
import { damagedDisk, withWayBack } from './check-files.ts';
import { installRebuilt, REBUILT } from './files/database-files.ts';
import { loadLevel } from './files/load-level.ts';
import { FolderInUseError, isInUse, isLockError, whileLocked } from './files/lock-folder.ts';
import { type Progress, verifyFiles } from './files/verify-files.ts';

/** In Node, `level` is LevelDB, which has these methods too. Its types name only those that browsers also have. */
export interface Level extends LevelDatabase<string, Uint8Array> {
  approximateSize(start: string, end: string): Promise<number>;
  getProperty(name: string): string;
  compactRange(start: string, end: string): Promise<void>;
}

/**
 * How much LevelDB keeps of blocks that it has read. The system keeps the files beside, and the barrier what is in use:
 * so a 256th of the memory will do, from 8 to 64 MiB.
 *
 * @param memoryBytes of the machine, or of the container
 */
export function blockCacheBytes(memoryBytes: number): number {
  return Math.min(Math.max(Math.trunc(memoryBytes / 256), 8 << 20), 64 << 20);
}

const LEVEL_OPTIONS = {
  keyEncoding: 'utf8',
  valueEncoding: 'view',
  // Values are ciphertext, which does not get smaller.
  compression: false,
  // Two of them are in memory while one is written. With half of it tables are merged twice as often, and each sync of
  // a table holds up that of the log for some 20 ms.
  writeBufferSize: 4 << 20,
  cacheSize: blockCacheBytes(memoryBytesMax()),
} as const;

/** A compaction needs space for up to 25 new tables before it deletes the old ones: a small volume gets small ones. */
async function tableBytes(path: string): Promise<number> {
  // Where the size is unknown, opening the database reports what is wrong with the directory.
  const volume = await statfs(path).catch(() => undefined);
  return volume && volume.blocks * volume.bsize < 1536 * 2 ** 20 ? 1 << 20 : 8 << 20;
}

/**
 * Opens the database of a folder.
 *
 * Opening writes what the write-ahead log holds into new, synced tables and begins a new log, so that from here on
 * everything that is read is on the disk for certain, even where an earlier fsync failed and the page cache holds what
 * the disk does not ("Can Applications Recover from fsync Failures?", Rebello et al., USENIX ATC 2020).
 *
 * @param create whether the folder may be new
 * @returns the database, and how much it must hold: see `verifyFiles`
 * @throws StorageError `disk` where the folder is in use or cannot be used; `corrupt`
 */
export async function openLevel(
  path: string,
  create: boolean,
): Promise<{ readonly db: Level; readonly synced: Progress }> {
  const Database = await loadLevel();
  const synced = await prepare(path, create).catch((error: unknown) => {
    throw error instanceof StorageError ? error : diskError('the storage directory cannot be used', error);
  });
  const options = { ...LEVEL_OPTIONS, maxFileSize: await tableBytes(path), createIfMissing: create };
  const db = new Database<string, Uint8Array>(path, options) as Level;
  await db.open().catch((error: unknown) => {
    throw openingFailed(error);
  });
  return { db, synced };
}

async function prepare(path: string, create: boolean): Promise<Progress> {
  if (create) await makeFolders(path, 0o700);
  await finishRebuild(path);
  return verifyFiles(path).catch(async (error: unknown) => {
    // The files of a running server change while they are read.
    throw (await isInUse(path)) ? new FolderInUseError() : error;
  });
}

/** Puts a rebuilt database in place, if there is one. @throws FolderInUseError; errors of the file system */
export async function finishRebuild(path: string): Promise<void> {
  if (existsSync(join(path, REBUILT))) await whileLocked(path, () => installRebuilt(path));
}

function openingFailed(error: unknown): StorageError {
  if (isLockError(error)) return new FolderInUseError();
  return levelError('the storage directory cannot be opened', (error as { cause?: unknown }).cause ?? error);
}

/** Whether the database, and not who called it, is at fault. */
export function isFault(error: unknown): boolean {
  const { code, message } = error as { code?: unknown; message?: unknown };
  // Of synchronous calls, only damage has a code.
  return code === 'LEVEL_CORRUPTION' || code === 'corrupt' || String(message).startsWith('IO error');
}

/** What LevelDB or the file system said, as a StorageError: `corrupt` for damage, else `disk`. */
export function levelError(message: string, cause: unknown): StorageError {
  if (cause instanceof StorageError) return withWayBack(cause);
  if ((cause as { code?: unknown }).code === 'LEVEL_CORRUPTION') return damagedDisk(textOf(cause), cause);
  return diskError(message, cause);
}

function diskError(message: string, cause: unknown): StorageError {
  return new StorageError('disk', `${message}: ${textOf(cause)}`, { cause });
}

/** LevelDB names files and the system's error, no keys. */
function textOf(cause: unknown): string {
  const { message } = cause as { message?: unknown };
  return typeof message === 'string' ? message : 'unknown error';
}

/** @throws StorageError `disk`, `corrupt` */
export async function written(writing: Promise<void>): Promise<void> {
  try {
    await writing;
  } catch (cause) {
    throw levelError('the disk could not be written', cause);
  }
}
