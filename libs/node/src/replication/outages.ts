import type { Clock } from '@coffer/kernel';
import type { HaCoordinator } from '@coffer/storage';

/** Longer than an election takes, and shorter than operators need to promote another site. In milliseconds. */
const OUTAGE_MS = 30_000;

/** Tells an ordinary election from the return of a cluster that was down. */
export class Outages {
  readonly #clock: Clock;
  #hasLeader = false;
  /** By the monotonic clock. */
  #lostMs = Number.NEGATIVE_INFINITY;
  #returnedMs = Number.NEGATIVE_INFINITY;

  constructor(ha: Pick<HaCoordinator, 'onChange'>, clock: Clock) {
    this.#clock = clock;
    ha.onChange((state) => {
      const hasLeader = state.role === 'active' || state.leader !== undefined;
      const nowMs = clock.monotonicMs();
      if (hasLeader && !this.#hasLeader && nowMs - this.#lostMs > OUTAGE_MS) this.#returnedMs = nowMs;
      if (!hasLeader && this.#hasLeader) this.#lostMs = nowMs;
      this.#hasLeader = hasLeader;
    });
  }

  /** Whether this node has only lately found a leader, after a start or a long time without one. */
  get wasDown(): boolean {
    return this.#clock.monotonicMs() - this.#returnedMs < OUTAGE_MS;
  }
}
