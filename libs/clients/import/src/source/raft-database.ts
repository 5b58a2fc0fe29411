import { existsSync } from 'node:fs';
import { open, readFile } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { integer, message } from '@coffer/protobuf';
import { BoltFile } from './bolt-file.ts';
import { readMessage } from './message.ts';
import { SourceError } from './source-error.ts';
import type { StoredEntries } from './stored-entries.ts';

const latestIndexes = message({ index: [2, integer] });

const LOCKS = '/proc/locks';

/** The state that a stopped Raft node has applied: its `vault.db`. @throws SourceError `unreadable` */
export async function openRaftDatabase(path: string): Promise<StoredEntries> {
  const file = await open(path);
  try {
    if (await isLocked(file))
      throw new SourceError('unreadable', `${path} is in use: stop the server, or import a snapshot`);
    const bolt = await BoltFile.open(file, path);
    const extents = await bolt.bucket('data');
    const applied = (await bolt.bucket('config')).get('latest_indexes');
    return {
      keys: [...extents.keys()].sort(),
      ...(applied && { index: readMessage(latestIndexes, await bolt.read(applied)).index }),
      read: async (key) => {
        const extent = extents.get(key);
        return extent && bolt.read(extent);
      },
      close: () => file.close(),
    };
  } catch (error) {
    await file.close();
    throw error;
  }
}

/** A running server holds a lock on the file. Only Linux lists locks; elsewhere this is always false. */
async function isLocked(file: FileHandle): Promise<boolean> {
  if (!existsSync(LOCKS)) return false;
  const { dev, ino } = await file.stat({ bigint: true });
  const hex = (part: bigint): string => part.toString(16).padStart(2, '0');
  const [major, minor] = [(dev >> 8n) & 0xfffn, (dev & 0xffn) | ((dev >> 12n) & 0xfff00n)];
  return (await readFile(LOCKS, 'utf8')).includes(` ${hex(major)}:${hex(minor)}:${String(ino)} `);
}
