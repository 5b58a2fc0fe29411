import type { Random } from '@coffer/kernel';

/** Pauses that double from one failure to the next, each shorter by up to a quarter, so that many agents spread out. */
export class Backoff {
  readonly #minMs: number;
  readonly #maxMs: number;
  readonly #random: Random;
  #failures = 0;

  constructor(minMs: number, maxMs: number, random: Random) {
    this.#minMs = minMs;
    this.#maxMs = maxMs;
    this.#random = random;
  }

  /** How often it failed since the last success. */
  get failures(): number {
    return this.#failures;
  }

  /** The next pause, in milliseconds. */
  next(): number {
    const whole = Math.min(this.#minMs * 2 ** Math.min(this.#failures++, 30), this.#maxMs);
    return whole - this.#random.below(Math.ceil(whole / 4) + 1);
  }

  succeeded(): void {
    this.#failures = 0;
  }
}
