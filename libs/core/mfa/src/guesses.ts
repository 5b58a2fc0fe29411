import { TenantCache } from '@coffer/core-records';
import type { Clock } from '@coffer/kernel';
import { FORGET_FAILURES_MS, pauseMsAfter } from '@coffer/totp';

/** Keys whose wrong codes are remembered; only who knows a password can add one. */
const KEYS_MAX = 100_000;

interface Tally {
  readonly failures: number;
  readonly lastMs: number;
  readonly pausedUntilMs: number;
  /** Requests that were counted last. */
  readonly requestIds: readonly string[];
}

const NONE: Tally = { failures: 0, lastMs: 0, pausedUntilMs: 0, requestIds: [] };

/**
 * Counts wrong codes in the memory of the active node. Each counts before its request is answered, and in the turn in
 * which it is looked at: of many guesses at once no more are told anything than of those that come one after the other.
 * After `max` of them there is a pause of one period, which doubles each time until a right code comes.
 */
export class Guesses {
  readonly #clock: Clock;
  readonly #tallies = new TenantCache<Tally>(KEYS_MAX);

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Counts a code. A request counts once, however often its transaction runs.
   *
   * @param tenant see `tenantOf`: a tenant's wrong codes evict no count of another
   * @param periodSeconds how long a code is shown
   * @returns for how many more seconds no code counts, right or wrong; 0 where this one does
   */
  count(tenant: string, key: string, requestId: string, max: number, periodSeconds: number): number {
    const nowMs = this.#clock.monotonicMs();
    const known = this.#tallies.get(tenant, key);
    const tally = known && nowMs - known.lastMs < FORGET_FAILURES_MS ? known : NONE;
    if (tally.requestIds.includes(requestId)) return 0;
    if (tally.pausedUntilMs > nowMs) return Math.ceil((tally.pausedUntilMs - nowMs) / 1000);
    const failures = tally.failures + 1;
    this.#tallies.set(tenant, key, {
      failures,
      lastMs: nowMs,
      pausedUntilMs: nowMs + pauseMsAfter(failures, max, periodSeconds),
      requestIds: [...tally.requestIds, requestId].slice(-max),
    });
    return 0;
  }

  /** Takes back an attempt that could not be checked, and the pause that it helped to cause. */
  refund(tenant: string, key: string, requestId: string): void {
    const tally = this.#tallies.get(tenant, key);
    if (!tally?.requestIds.includes(requestId)) return;
    const requestIds = tally.requestIds.filter((id) => id !== requestId);
    this.#tallies.set(tenant, key, { ...tally, failures: tally.failures - 1, pausedUntilMs: 0, requestIds });
  }

  /** A code was right: earlier failures are forgotten. */
  forget(tenant: string, key: string): void {
    this.#tallies.delete(tenant, key);
  }
}
