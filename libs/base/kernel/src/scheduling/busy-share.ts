import type { EventLoopUtilization } from 'node:perf_hooks';

/** Of time between two looks, in milliseconds: those who ask at the same moment get the same figure. */
const APART_MS_MIN = 1000;

/** Which share of its time the main thread was busy lately: from the last look, or the start, until now. */
export class BusyShare {
  readonly #read: () => EventLoopUtilization;
  readonly #apartMs: number;
  #last = { idle: 0, active: 0 };
  #share = 0;

  /**
   * @param read sums since the start, in milliseconds
   * @param apartMs a look that follows sooner gets the last figure
   */
  constructor(read: () => EventLoopUtilization = () => performance.eventLoopUtilization(), apartMs = APART_MS_MIN) {
    this.#read = read;
    this.#apartMs = apartMs;
  }

  /** From 0 to 1. */
  look(): number {
    const now = this.#read();
    const activeMs = now.active - this.#last.active;
    const passedMs = activeMs + now.idle - this.#last.idle;
    if (passedMs >= this.#apartMs) {
      this.#last = now;
      this.#share = activeMs / passedMs;
    }
    return this.#share;
  }
}
