import { StorageError } from '@coffer/storage';
import type { Level } from 'level';

/** Loaded on demand, because Windows and musl have no build for arm64. @throws StorageError `disk` */
export async function loadLevel(): Promise<typeof Level> {
  try {
    return (await import('level')).default.Level;
  } catch (cause) {
    const platform = `${process.platform}-${process.arch}`;
    const [reason] = String(cause).split('\n');
    throw new StorageError('disk', `Raft storage needs LevelDB, which failed to load on ${platform}: ${reason ?? ''}`, {
      cause,
    });
  }
}
