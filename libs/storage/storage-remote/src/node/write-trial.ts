import { sleep } from '@coffer/kernel';
import type { Clock, Log, Random } from '@coffer/kernel';
import { StorageError } from '@coffer/storage';
import type { Epoch, WriteBatch } from '@coffer/storage';

/** Written in the clear, and deleted as soon as it was taken. */
export const TRIAL_KEY = 'core/write-trial';
const TRIAL_BYTES_MAX = 64 * 1024;
const TRY_AGAIN_MS = 2000;

export interface WriteTrialParts {
  readonly write: (batch: WriteBatch) => Promise<unknown>;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
}

/**
 * Finds out whether the database refuses every write or only the one that it refused: something of that size is
 * written, again and again until it is taken, since clients may have gone elsewhere.
 */
export class WriteTrial {
  readonly #parts: WriteTrialParts;
  #underWay = false;
  #refused = false;

  constructor(parts: WriteTrialParts) {
    this.#parts = parts;
  }

  get underWay(): boolean {
    return this.#underWay;
  }

  /** Whether the database refuses every write, as far as this node knows: only the active one writes. */
  get refused(): boolean {
    return this.#refused;
  }

  /** After a refusal. */
  begin(epoch: Epoch, bytes: number): void {
    if (this.#underWay) return;
    this.#underWay = true;
    // Random, so that it cannot be compressed.
    const value = this.#parts.random.bytes(Math.min(bytes, TRIAL_BYTES_MAX));
    void this.#untilTaken(epoch, value).finally(() => {
      this.#underWay = false;
      this.#refused = false;
    });
  }

  async #untilTaken(epoch: Epoch, value: Uint8Array): Promise<void> {
    const { write, clock, log } = this.#parts;
    for (;;) {
      try {
        await write({ epoch, ops: [{ kind: 'put', key: TRIAL_KEY, value }] });
        await write({ epoch, ops: [{ kind: 'delete', key: TRIAL_KEY }] });
        if (this.#refused) log.info('the database accepts writes again');
        return;
      } catch (error) {
        // This node is no longer the active one: the next one finds out for itself.
        if (!(error instanceof StorageError) || error.code !== 'disk') return;
        if (!this.#refused) log.error('the database rejects all writes; retrying until it recovers', { error });
        this.#refused = true;
      }
      await sleep(clock, TRY_AGAIN_MS);
    }
  }
}
