import type { Clock } from '@coffer/kernel';

const REMEMBERED_MS = 60_000;

/** Servers that did not answer lately. They are tried last for a while, so that not every login waits for them. */
export class DownServers {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #untilMs = new Map<string, number>();

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  note(url: string): void {
    this.#untilMs.set(url, this.#clock.monotonicMs() + REMEMBERED_MS);
  }

  /** The same URLs, with those that are down at the end. */
  last(urls: readonly string[]): readonly string[] {
    const nowMs = this.#clock.monotonicMs();
    const isDown = (url: string): boolean => (this.#untilMs.get(url) ?? nowMs) > nowMs;
    return [...urls.filter((url) => !isDown(url)), ...urls.filter(isDown)];
  }
}
