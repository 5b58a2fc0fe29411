import { keyPages } from '@coffer/core-records';
import { BoundedCache, loopShare } from '@coffer/kernel';
import type { Clock, MaybePromise } from '@coffer/kernel';
import type { CommitCheck, Reader, Transaction } from '@coffer/storage';

const PREFIXES_MAX = 10_000;
const PAGE_KEYS = 256;
/** Imports write past the limit, so a count expires. */
const COUNT_TTL_MS = 60_000;

export interface PrefixLimitDeps {
  readonly bytesMax: number;
  readonly clock: Clock;
  readonly stored: Pick<Reader, 'keys'>;
  /** What a stored entry counts for. */
  readonly sizeOf: (key: string) => MaybePromise<number>;
  readonly rejection: () => Error;
}

interface Usage {
  readonly epoch: number | undefined;
  expiresMs: number;
  /** An upper bound: the last count, and all growth that was committed since. */
  bytes: number;
  /** The last count, and all growth that was attempted since. */
  attemptedBytes: number;
  /** Growth of commits in flight, which a count may miss. */
  pendingBytes: number;
  counting?: Promise<void> | undefined;
}

/**
 * Bounds the bytes below each of many storage prefixes. An estimate in memory adds up all growth and subtracts nothing,
 * and the entries are counted again when it reaches the limit. No transaction reads them, so none conflicts over them.
 */
export class PrefixLimit {
  readonly #deps: PrefixLimitDeps;
  readonly #usages = new BoundedCache<string, Usage>(PREFIXES_MAX);

  constructor(deps: PrefixLimitDeps) {
    this.#deps = deps;
  }

  /** The check of a commit that adds `growth` bytes below a prefix. @param isExempt it counts, but always passes */
  async admit(
    { epoch }: Transaction,
    prefix: string,
    growth: number,
    isExempt = false,
  ): Promise<CommitCheck | undefined> {
    if (growth <= 0) return undefined;
    const { bytesMax, clock, rejection } = this.#deps;
    const usage = this.#usageOf(prefix, epoch);
    const needsCount = (): boolean =>
      usage.attemptedBytes + growth > bytesMax || clock.monotonicMs() >= usage.expiresMs;
    // A count that is under way may have missed the client's last deletion.
    if (usage.counting && needsCount()) await usage.counting;
    if (needsCount())
      await (usage.counting ??= this.#count(prefix, usage).finally(() => {
        usage.counting = undefined;
      }));
    usage.attemptedBytes += growth;
    return {
      check: () => {
        if (!isExempt && usage.bytes + growth > bytesMax) throw rejection();
      },
      committing: (written) => {
        usage.bytes += growth;
        usage.pendingBytes += growth;
        usage.attemptedBytes = Math.max(usage.attemptedBytes, usage.bytes);
        const settle = (): void => {
          usage.pendingBytes -= growth;
        };
        written.then(settle, settle);
      },
    };
  }

  #usageOf(prefix: string, epoch: number | undefined): Usage {
    const found = this.#usages.get(prefix);
    if (found && found.epoch === epoch) return found;
    const usage = { epoch, expiresMs: -Infinity, bytes: 0, attemptedBytes: 0, pendingBytes: 0 };
    this.#usages.set(prefix, usage);
    return usage;
  }

  async #count(prefix: string, usage: Usage): Promise<void> {
    const { stored, sizeOf, clock, bytesMax } = this.#deps;
    const settledBytes = usage.bytes - usage.pendingBytes;
    let counted = 0;
    for await (const keys of keyPages(stored, prefix, PAGE_KEYS)) {
      for (const key of keys) counted += await sizeOf(key);
      if (keys.length < PAGE_KEYS || counted > bytesMax) break;
      await loopShare();
    }
    // Growth committed meanwhile may be counted twice, so the estimate can be the tighter bound.
    const bound = Math.min(usage.bytes, counted + usage.bytes - settledBytes);
    usage.bytes = Math.max(counted, bound);
    usage.attemptedBytes = usage.bytes;
    usage.expiresMs = clock.monotonicMs() + COUNT_TTL_MS;
  }
}
