import type { Clock } from '@coffer/kernel';
import { performanceOf } from './performance.ts';
import { enabledSite } from './records.ts';
import type { Freshness, Records } from './records.ts';
import type { Replica } from './replica.ts';

/** How old a performance secondary's copy is on one node, and whether it may be served. */
export class Staleness {
  readonly #clock: Clock;
  #stored: Freshness | undefined;
  /** `Freshness.sinceMs` by the monotonic clock, so that setting the wall clock back extends nothing. */
  #sinceMs: number | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Call it whenever the records have changed. */
  observe({ position }: Records): void {
    const stored = position?.freshness;
    if (stored?.sinceMs === this.#stored?.sinceMs) return;
    const nowMs = this.#clock.nowMs();
    this.#stored = stored;
    // After a restart only the wall clock remains. One that is behind the stored time shows no age.
    if (!stored || nowMs < stored.sinceMs) this.#sinceMs = undefined;
    else this.#sinceMs = this.#clock.monotonicMs() - (Math.max(nowMs, stored.storedMs) - stored.sinceMs);
  }

  /** Undefined if it is unknown. The monotonic clock stops while a machine is suspended, so both clocks count. */
  get ageMs(): number | undefined {
    if (!this.#stored || this.#sinceMs === undefined) return undefined;
    return Math.max(this.#clock.monotonicMs() - this.#sinceMs, this.#clock.nowMs() - this.#stored.sinceMs);
  }

  /** Undefined while the copy may be served. @param replica on the leader */
  notServingReason(records: Records, replica: Replica | undefined): string | undefined {
    const site = enabledSite(records);
    if (site?.formerPrimary) return `it was ${site.formerPrimary}, and follows no primary yet`;
    if (site?.isDetached) return 'it follows no primary';
    if (site?.isCorrupted) return 'its copy had another hash than the primary';
    if (site?.isClockSkewed) return "its clock differs from the primary's";
    if (replica?.phase === 'diverged') return 'its copy has diverged from the primary';
    if (replica?.isRejected) return 'the primary rejects it';
    const { ageMs } = this;
    if (ageMs === undefined) return 'the age of its copy is unknown';
    return ageMs < (performanceOf(records)?.maxStalenessMs ?? 0) ? undefined : 'its copy is older than max_staleness';
  }
}
