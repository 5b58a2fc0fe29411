import type { LiveEvent } from './live-event.ts';

/** What the events of all slow subscribers of a node may take, in bytes. */
const BYTES_MAX = 64 * 1024 * 1024;

/** The memory of events that wait for subscribers. An event counts once, however many wait for it. */
export class Backlog {
  readonly #waiters = new Map<LiveEvent, number>();
  #bytes = 0;

  get isFull(): boolean {
    return this.#bytes > BYTES_MAX;
  }

  add(event: LiveEvent): void {
    const waiters = this.#waiters.get(event) ?? 0;
    if (waiters === 0) this.#bytes += event.bytes;
    this.#waiters.set(event, waiters + 1);
  }

  remove(event: LiveEvent): void {
    const waiters = (this.#waiters.get(event) ?? 0) - 1;
    if (waiters > 0) this.#waiters.set(event, waiters);
    else if (this.#waiters.delete(event)) this.#bytes -= event.bytes;
  }
}
