import { FairQueue, systemClock } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';

/** Larger batches gain nothing more. */
const MEMBERS_MAX = 32;
/** Time budget of one batch, in milliseconds. Its size follows from the highest recent cost per request. */
const BATCH_MS_MAX = 8;
/** How much of the highest cost still counts after each cheaper batch. */
const COST_KEPT = 0.8;

/**
 * Begins the requests together that came in one turn of the event loop. The code of a request is larger than the
 * processor's caches: one request after the other loads all of it anew, and costs up to twice as much (cohort
 * scheduling; Larus and Parkes 2002). Each `await` then lets the others of the batch catch up. No request waits for
 * others to come.
 */
export class RequestBatches {
  readonly #clock: Clock;
  readonly #isPaused: () => boolean;
  /** As long as there are requests under way. */
  readonly #waiting = new FairQueue<() => void>(Number.POSITIVE_INFINITY);
  /** For each member of a batch, in milliseconds. */
  #highestCostMs = 0;
  #scheduled = false;

  /** @param isPaused whether no batch may begin in this iteration */
  constructor(clock: Clock = systemClock, isPaused: () => boolean = () => false) {
    this.#isPaused = isPaused;
    this.#clock = clock;
  }

  /**
   * Calls `begin` when this turn has read all that has come; in a later turn where there are too many.
   *
   * @param client clients take turns
   * @param begin must not throw
   */
  join(client: string, begin: () => void): void {
    this.#waiting.push(client, begin);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    let members = 0;
    let beganMs = 0;
    setImmediate(() => {
      if (this.#isPaused()) return;
      const fitting = Math.max(1, Math.floor(BATCH_MS_MAX / this.#highestCostMs));
      members = Math.min(this.#waiting.length, MEMBERS_MAX, fitting);
      beganMs = this.#clock.monotonicMs();
      for (let count = 0; count < members; count++) this.#waiting.shift()?.();
    });
    // Between the two Node runs all promises that the members settle: that is most of their work.
    setImmediate(() => this.#end(members, this.#clock.monotonicMs() - beganMs));
  }

  #end(members: number, batchMs: number): void {
    if (members > 0) this.#highestCostMs = Math.max(batchMs / members, this.#highestCostMs * COST_KEPT);
    this.#scheduled = false;
    if (this.#waiting.length > 0) this.#schedule();
  }
}
