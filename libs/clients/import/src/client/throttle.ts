/** Between two requests, in milliseconds. */
const INTERVAL_MS = { first: 16, max: 1000 } as const;
/** After a rejection, nothing is sent for this long. */
const PAUSE_MS = 1000;
/** A rate is kept this many times as long as the server rejected requests, before a higher one is tried. */
const HOLD_FACTOR = 10;

/**
 * Finds a request rate that a server accepts. Retrying alone is not enough: a quota with a `block_interval` blocks the
 * client after every burst. All times are in milliseconds of a monotonic clock.
 */
export class Throttle {
  #intervalMs = 0;
  #nextMs = 0;
  /** Set while the server rejects requests. */
  #limitedSinceMs: number | undefined;
  #changedMs = 0;
  #holdMs = 0;

  /** Reserves the next slot. @returns how long the request must wait for it */
  reserve(nowMs: number): number {
    const slotMs = Math.max(nowMs, this.#nextMs);
    this.#nextMs = slotMs + this.#intervalMs;
    return slotMs - nowMs;
  }

  /** Records a rejection. @returns whether it lowered the rate, as only the first of a series does */
  rejected(nowMs: number): boolean {
    this.#nextMs = Math.max(this.#nextMs, nowMs + PAUSE_MS);
    if (this.#limitedSinceMs !== undefined) return false;
    this.#limitedSinceMs = nowMs;
    this.#intervalMs = Math.min(this.#intervalMs * 2 || INTERVAL_MS.first, INTERVAL_MS.max);
    return true;
  }

  accepted(nowMs: number): void {
    if (this.#limitedSinceMs !== undefined) {
      // It was already in flight.
      if (nowMs - this.#limitedSinceMs < PAUSE_MS) return;
      this.#holdMs = HOLD_FACTOR * (nowMs - this.#limitedSinceMs);
      this.#limitedSinceMs = undefined;
    } else if (nowMs - this.#changedMs < this.#holdMs) return;
    else this.#intervalMs = Math.floor(this.#intervalMs / 2);
    this.#changedMs = nowMs;
  }
}
