import { crc32 } from 'node:zlib';
import { loopShare } from '@coffer/kernel';
import { dayOf } from './tally-row.ts';

/** A hash assigns each subject to one of so many groups, which bounds the memory. */
const GROUPS = 1024;

interface Group {
  bytes: number;
  /** By the day on which rows were last used. */
  readonly bytesByDay: Map<number, number>;
  /** Rows that were last used on this day or before it are dropped. */
  lastEvictedDay: number;
}

/** Chooses the least recently used rows of the largest subjects, so that a noisy client costs others no coverage. */
export class Eviction {
  readonly #groups = new Map<number, Group>();
  #bytes = 0;

  /** Notes a row of the tally. */
  add(subject: string, lastMs: number, bytes: number): void {
    const create = (): Group => ({ bytes: 0, bytesByDay: new Map(), lastEvictedDay: -1 });
    const group = this.#groups.getOrInsertComputed(crc32(subject) % GROUPS, create);
    const day = dayOf(lastMs);
    group.bytesByDay.set(day, (group.bytesByDay.get(day) ?? 0) + bytes);
    group.bytes += bytes;
    this.#bytes += bytes;
  }

  /** Chooses rows until the others fit. */
  async shrinkTo(bytesMax: number): Promise<void> {
    while (this.#bytes > Math.max(0, bytesMax)) {
      await loopShare();
      const largest = this.#groups.values().reduce((most, group) => (group.bytes > most.bytes ? group : most));
      const oldestDay = Math.min(...largest.bytesByDay.keys());
      const bytes = largest.bytesByDay.get(oldestDay) ?? 0;
      largest.bytesByDay.delete(oldestDay);
      largest.lastEvictedDay = oldestDay;
      largest.bytes -= bytes;
      this.#bytes -= bytes;
    }
  }

  evicts(subject: string, lastMs: number): boolean {
    return this.#groups.size > 0 && dayOf(lastMs) <= (this.#groups.get(crc32(subject) % GROUPS)?.lastEvictedDay ?? -1);
  }
}
