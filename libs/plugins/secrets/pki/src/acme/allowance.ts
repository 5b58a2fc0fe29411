import { BoundedCache } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';

export interface AllowanceTerms {
  /** How many one client may have at once. */
  readonly atOnce: number;
  /** In how many milliseconds it may have another one. */
  readonly everyMs: number;
}

const CLIENTS_MAX = 100_000;

/**
 * How many things clients may have made: so many at once, and then one in a while. Kept in the memory of the active
 * node; who uses it least is forgotten first.
 */
export class Allowance {
  readonly #clock: Clock;
  readonly #terms: AllowanceTerms;
  /** When each client will have all of its share again, in milliseconds. */
  readonly #fullMs = new BoundedCache<string, number>(CLIENTS_MAX);

  constructor(clock: Clock, terms: AllowanceTerms) {
    this.#clock = clock;
    this.#terms = terms;
  }

  /** Takes `count` of the client's share, or nothing. @returns for how many seconds it has to wait; 0: none */
  take(client: string, count = 1): number {
    const { atOnce, everyMs } = this.#terms;
    const nowMs = this.#clock.monotonicMs();
    const fullMs = Math.max(nowMs, this.#fullMs.get(client) ?? 0) + count * everyMs;
    const waitMs = fullMs - nowMs - atOnce * everyMs;
    if (waitMs > 0) return Math.ceil(waitMs / 1000);
    this.#fullMs.set(client, fullMs);
    return 0;
  }
}
