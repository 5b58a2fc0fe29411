import { sleep } from '@coffer/kernel';
import type { Clock, Random } from '@coffer/kernel';

const KEPT = 64;

/**
 * How long the directory takes to look at a password. It looks at none for names that it does not know, and answers
 * sooner where its hashes are slow: strangers would learn which names there are (CVE-2023-3462).
 */
export class BindTimes {
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #lastMs: number[] = [];
  #next = 0;

  constructor({ clock, random }: { readonly clock: Clock; readonly random: Random }) {
    this.#clock = clock;
    this.#random = random;
  }

  /** A bind of a user whom the directory knows. */
  async measure(bind: () => Promise<void>): Promise<void> {
    const startMs = this.#clock.monotonicMs();
    try {
      await bind();
    } finally {
      this.#lastMs[this.#next] = this.#clock.monotonicMs() - startMs;
      this.#next = (this.#next + 1) % KEPT;
    }
  }

  /** A bind of nobody, which takes as long as one of the last ones of others. */
  async imitate(bind: () => Promise<void>, signal: AbortSignal): Promise<void> {
    const startMs = this.#clock.monotonicMs();
    const wantedMs = this.#lastMs[this.#random.below(Math.max(this.#lastMs.length, 1))] ?? 0;
    try {
      await bind();
    } finally {
      const leftMs = wantedMs - (this.#clock.monotonicMs() - startMs);
      // Timers are good to a millisecond.
      if (leftMs >= 1) await sleep(this.#clock, leftMs, signal);
    }
  }
}
