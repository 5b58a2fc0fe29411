import type { Clock } from '@coffer/kernel';

/** Waits for conditions that are looked at again after each `notify`. */
export class Conditions {
  readonly #clock: Clock;
  readonly #checks = new Set<() => void>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isAwaited(): boolean {
    return this.#checks.size > 0;
  }

  notify(): void {
    for (const check of this.#checks) check();
  }

  /** @returns whether the condition came true before the time was up, and before the signal was aborted */
  until(holds: () => boolean, withinMs: number, signal?: AbortSignal): Promise<boolean> {
    if (holds()) return Promise.resolve(true);
    if (signal?.aborted) return Promise.resolve(false);
    return new Promise((resolve) => {
      const end = (result: boolean): void => {
        cancel();
        this.#checks.delete(check);
        signal?.removeEventListener('abort', giveUp);
        resolve(result);
      };
      const giveUp = (): void => end(false);
      const check = (): void => {
        if (holds()) end(true);
      };
      const cancel = this.#clock.after(withinMs, giveUp);
      signal?.addEventListener('abort', giveUp, { once: true });
      this.#checks.add(check);
    });
  }
}
