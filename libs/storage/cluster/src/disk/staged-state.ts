import { forEachSharing } from '@coffer/kernel';
import type { SerialQueue } from '@coffer/kernel';
import type { LogIndex } from 'raft-ts';
import { checksumOf } from './integrity/digest.ts';
import { KeyIndex } from './integrity/key-index.ts';
import { written, type Level } from './open-level.ts';
import type { RangeClearing } from './range-clearing.ts';
import { PAGE_RECORDS } from './read-range.ts';
import type { StateRecord } from './restore.codec.ts';
import { generationKeys, statePrefix } from './state-roots.ts';
import type { StateIndexes } from './state-view.ts';

const noKeys = (): StateIndexes => ({ state: new KeyIndex(), restore: new KeyIndex() });

/** Another state, taken in beside the present one. It counts only after `LevelDisk.install`. */
export class StagedState {
  readonly #db: Level;
  readonly #clearing: RangeClearing;
  readonly #writes: SerialQueue;
  readonly #generation: () => number;
  #indexes = noKeys();

  /** @param parts.generation the one that the present state does not belong to */
  constructor(parts: {
    readonly db: Level;
    readonly clearing: RangeClearing;
    readonly writes: SerialQueue;
    readonly generation: () => number;
  }) {
    this.#db = parts.db;
    this.#clearing = parts.clearing;
    this.#writes = parts.writes;
    this.#generation = parts.generation;
  }

  /** The former attempt's leftovers go first. */
  async begin(): Promise<void> {
    this.#indexes = noKeys();
    this.#clearing.begin([generationKeys(this.#generation())]);
    await this.#clearing.done();
  }

  /** Gives up the keys of what was staged. */
  takeIndexes(): StateIndexes {
    const indexes = this.#indexes;
    this.#indexes = noKeys();
    return indexes;
  }

  /** @param root 0, or the attempt of the restore that the records belong to */
  async add(records: readonly StateRecord[], root: LogIndex = 0): Promise<void> {
    const prefix = statePrefix(this.#generation(), root);
    const index = root === 0 ? this.#indexes.state : this.#indexes.restore;
    await forEachSharing(records, ([key, value]) => index.set(key, checksumOf(key, value)), PAGE_RECORDS);
    await this.#writes.take(async () => {
      const batch = this.#db.batch();
      for (const [key, value] of records) batch.put(prefix + key, value);
      // Synced: the switch-over must not be durable before what it switches to (LevelDB changes files between batches).
      await written(batch.write({ sync: true }));
    });
  }
}
