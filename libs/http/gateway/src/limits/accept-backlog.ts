import type { Clock } from '@coffer/kernel';

const WINDOW_MS = 50;
/** With a shorter mean iteration, other work is not what delays accepting. A flood of connections looks like that. */
const SLOW_ITERATION_MS = 3;
const DRAIN_MS_MAX = 200;

/**
 * Node accepts one connection per event loop iteration. While iterations are long, clients pile up in the kernel's
 * backlog, where no fair queue sees them. This detects that, so that other work can pause until they are accepted.
 */
export class AcceptBacklog {
  readonly #clock: Clock;
  #isWatching = false;
  #isDraining = false;
  #hasAccepted = false;
  /** A single slow window may be a garbage collection. */
  #wasSlow = false;
  /** Of the present window, or drain. */
  #sinceMs = 0;
  #iterations = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Whether the last iteration accepted a connection, so that more may be waiting. */
  get isAccepting(): boolean {
    return this.#isWatching;
  }

  /** Whether other work should pause in this iteration. */
  get isDraining(): boolean {
    return this.#isDraining;
  }

  connectionAccepted(): void {
    this.#hasAccepted = true;
    if (this.#isWatching) return;
    this.#isWatching = true;
    this.#wasSlow = false;
    this.#restart(false);
    setImmediate(() => this.#endIteration());
  }

  #endIteration(): void {
    if (!this.#hasAccepted) {
      this.#isWatching = false;
      this.#isDraining = false;
      return;
    }
    this.#hasAccepted = false;
    this.#iterations += 1;
    const elapsedMs = this.#clock.monotonicMs() - this.#sinceMs;
    if (this.#isDraining) {
      if (elapsedMs >= DRAIN_MS_MAX) this.#restart(false);
    } else if (elapsedMs >= WINDOW_MS) {
      const isSlow = elapsedMs / this.#iterations > SLOW_ITERATION_MS;
      this.#restart(isSlow && this.#wasSlow);
      this.#wasSlow = isSlow;
    }
    setImmediate(() => this.#endIteration());
  }

  #restart(isDraining: boolean): void {
    this.#isDraining = isDraining;
    this.#sinceMs = this.#clock.monotonicMs();
    this.#iterations = 0;
  }
}
