import { NO_JITTER, backoffMs } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';

/** A node that would refuse all requests leaves a free lock to others for so long, in milliseconds. */
const COURTESY_MS = 3000;
/**
 * Where it got the lead back, it tries again to give it away after ever longer waits: the first, doubled up to the
 * longest.
 */
const FIRST_REST_MS = 10_000;
const REST_MS_MAX = 300_000;

/** Keeps a node that would refuse all requests from leading while another can: nobody tells it who could. */
export class Fitness {
  readonly #clock: Clock;
  #unfit: () => string | undefined = () => undefined;
  /** Since when it could have taken the lock. */
  #freeSinceMs: number | undefined;
  #rests = 0;
  #restUntilMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  unfitWhile(reason: () => string | undefined): void {
    this.#unfit = reason;
  }

  /** Asked each time that the lock is free. */
  mayTake(): boolean {
    if (this.#unfit() === undefined) return true;
    const nowMs = this.#clock.monotonicMs();
    this.#freeSinceMs ??= nowMs;
    if (nowMs - this.#freeSinceMs < COURTESY_MS) return false;
    // No other node wanted the lock.
    this.#restUntilMs = nowMs + backoffMs(this.#rests, FIRST_REST_MS, REST_MS_MAX, NO_JITTER);
    return true;
  }

  /** Somebody has the lock. */
  taken(): void {
    this.#freeSinceMs = undefined;
  }

  /** Asked again and again while this node leads. @returns why it should give the lead away now, if it should */
  reasonToGive(): string | undefined {
    const reason = this.#unfit();
    const nowMs = this.#clock.monotonicMs();
    if (reason === undefined) this.#rests = 0;
    else if (nowMs >= this.#restUntilMs) {
      this.#restUntilMs = nowMs + backoffMs(this.#rests, FIRST_REST_MS, REST_MS_MAX, NO_JITTER);
      this.#rests++;
      return reason;
    }
    return undefined;
  }
}
