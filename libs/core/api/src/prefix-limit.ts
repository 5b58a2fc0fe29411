import { BoundedCache } from '@coffer/kernel';
import type { Clock, MaybePromise } from '@coffer/kernel';
import type { Transaction } from '@coffer/storage';
import { keyPages } from './key-pages.ts';

const PREFIXES_MAX = 10_000;
const PAGE_KEYS = 1000;
const ESTIMATE_MS = 60_000;

interface Estimate {
  readonly epoch: number | undefined;
  readonly untilMs: number;
  bytes: number;
}

/**
 * Bounds the bytes below each of many storage prefixes, without a stored counter that would serialize their writers.
 * An estimate in memory adds up all growth and subtracts nothing. Only when that passes the limit does a transaction
 * count, and its validation then makes the count exact under concurrency.
 */
export class PrefixLimit {
  readonly bytesMax: number;
  readonly #clock: Clock;
  readonly #estimates = new BoundedCache<string, Estimate>(PREFIXES_MAX);

  constructor(bytesMax: number, clock: Clock) {
    this.bytesMax = bytesMax;
    this.#clock = clock;
  }

  /**
   * Whether a prefix is within the limit after a transaction's writes.
   *
   * @param growth the bytes that those add
   * @param sizeOf of an entry, after those writes
   */
  async allows(
    tx: Transaction,
    prefix: string,
    growth: number,
    sizeOf: (key: string) => MaybePromise<number>,
  ): Promise<boolean> {
    if (growth <= 0) return true;
    const known = this.#estimate(tx, prefix);
    if (known) known.bytes += growth;
    if (known && known.bytes <= this.bytesMax) return true;
    let bytes = 0;
    for await (const keys of keyPages(tx, prefix, PAGE_KEYS)) {
      for (const key of keys) bytes += await sizeOf(key);
      if (bytes > this.bytesMax) return false;
      if (keys.length < PAGE_KEYS) break;
    }
    if (known) return true;
    const concurrent = this.#estimate(tx, prefix);
    if (concurrent) concurrent.bytes += growth;
    else this.#estimates.set(prefix, { epoch: tx.epoch, untilMs: this.#clock.monotonicMs() + ESTIMATE_MS, bytes });
    return true;
  }

  #estimate({ epoch }: Transaction, prefix: string): Estimate | undefined {
    const found = this.#estimates.get(prefix);
    return found && found.epoch === epoch && this.#clock.monotonicMs() < found.untilMs ? found : undefined;
  }
}
