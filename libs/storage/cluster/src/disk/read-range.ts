import { compareKeys } from '@coffer/storage';
import type { AbstractSnapshot } from 'abstract-level';
import { damagedDisk } from './check-files.ts';
import type { Level } from './open-level.ts';
import type { StateRecord } from './restore.codec.ts';
import type { KeyInterval } from './state-roots.ts';

/** How many records are read at a time, and stand in one frame of a snapshot. */
export const PAGE_RECORDS = 1024;
/** And at most about so many bytes of them. */
export const PAGE_BYTES = 256 << 10;

/**
 * The records of a range, in runs, unverified. An open iterator keeps every table that a compaction replaces, up to a
 * second copy of the data, so each run has its own.
 *
 * @throws StorageError `corrupt`; what LevelDB says
 */
export async function* readRange(
  db: Level,
  { gte: first, lt }: KeyInterval,
  snapshot?: AbstractSnapshot,
): AsyncGenerator<readonly StateRecord[]> {
  const readRun = (gte: string): Promise<readonly StateRecord[]> => {
    const iterator = db.iterator({ gte, lt, fillCache: false, highWaterMarkBytes: PAGE_BYTES, snapshot });
    return iterator.nextv(PAGE_RECORDS).finally(() => iterator.close());
  };
  let gte = first;
  let found = await readRun(gte);
  for (let last = found.at(-1); last !== undefined; last = found.at(-1)) {
    if (compareKeys(last[0], gte) < 0) throw damagedDisk('its keys are out of order');
    gte = `${last[0]}\0`;
    // LevelDB's thread reads the next run while the caller handles this one.
    const next = readRun(gte);
    // Its failure is thrown below, unless the caller has stopped.
    const settled = Promise.allSettled([next]);
    try {
      yield found;
    } finally {
      await settled;
    }
    found = await next;
  }
}
