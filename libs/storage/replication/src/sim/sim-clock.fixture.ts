import type { CancelTimer, Clock } from '@coffer/kernel';

/** Virtual time. Each timer runs with all that it sets off before the next one. */
export class SimClock implements Clock {
  #nowMs = 1_700_000_000_000;
  readonly #timers = new Set<{ readonly atMs: number; readonly run: () => void }>();

  nowMs(): number {
    return this.#nowMs;
  }

  monotonicMs(): number {
    return this.#nowMs;
  }

  after(delayMs: number, run: () => void): CancelTimer {
    const timer = { atMs: this.#nowMs + delayMs, run };
    this.#timers.add(timer);
    return () => void this.#timers.delete(timer);
  }

  every(periodMs: number, run: () => void): CancelTimer {
    const tick = (): void => {
      cancel = this.after(periodMs, tick);
      run();
    };
    let cancel = this.after(periodMs, tick);
    return () => cancel();
  }

  async advance(byMs: number, isDone: () => boolean = () => false): Promise<void> {
    const untilMs = this.#nowMs + byMs;
    for (;;) {
      await new Promise((resolve) => setImmediate(resolve));
      if (isDone()) return;
      let next: { readonly atMs: number; readonly run: () => void } | undefined;
      for (const timer of this.#timers) if (timer.atMs <= untilMs && (!next || timer.atMs < next.atMs)) next = timer;
      if (!next) break;
      this.#timers.delete(next);
      this.#nowMs = Math.max(this.#nowMs, next.atMs);
      next.run();
    }
    this.#nowMs = untilMs;
  }

  /** Lets time pass until some work is done. */
  async finish<T>(work: Promise<T>): Promise<T> {
    let isDone = false;
    const end = (): void => void (isDone = true);
    work.then(end, end);
    await this.advance(600_000, () => isDone);
    if (!(isDone as boolean)) throw new Error('the work does not end');
    return work;
  }
}
