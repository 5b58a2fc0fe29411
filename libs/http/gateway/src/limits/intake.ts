import { FairQueue, systemClock } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';

/**
 * What all strangers together may send while others ask, in bytes for each millisecond. To read and to collect it costs
 * some hundredths of the loop's time, and a newcomer with a small request waits no longer than eight large pieces take.
 */
const BYTES_PER_MS = 16_000;
/** Strangers may be so many milliseconds behind with their rest before anybody waits: one large piece. */
const CREDIT_MS = 4;
/** They are never further behind, in milliseconds: newcomers wait for that. */
const DEBT_MS_MAX = 50;
/** Connections that are read again in one turn of the event loop: nobody knows how much each brings. */
const HEARD_MAX = 4;

/**
 * Has strangers pay for the bytes that they send. While clients ask whose tokens are good, connections without one are
 * not read for as long as the last bytes are worth; TCP makes their clients wait. Addresses take turns.
 */
export class Intake {
  readonly #othersAsk: () => boolean;
  readonly #clock: Clock;
  readonly #waiting = new FairQueue<() => void>(Number.POSITIVE_INFINITY);
  /** When strangers have rested for all that they sent. */
  #paidAtMs = Number.NEGATIVE_INFINITY;
  #scheduled = false;

  /** @param othersAsk whether clients with good tokens have asked of late */
  constructor(othersAsk: () => boolean, clock: Clock = systemClock) {
    this.#othersAsk = othersAsk;
    this.#clock = clock;
  }

  /** Whether strangers may be read now. */
  get open(): boolean {
    return this.#waiting.length === 0 && this.#dueInMs() <= 0;
  }

  /** Counts what a stranger sent. */
  took(bytes: number): void {
    if (!this.#othersAsk()) return;
    const nowMs = this.#clock.monotonicMs();
    this.#paidAtMs = Math.min(Math.max(nowMs, this.#paidAtMs) + bytes / BYTES_PER_MS, nowMs + DEBT_MS_MAX);
  }

  /** Calls `go` when a connection of the address may be read, in a later turn of the loop. */
  wait(address: string, go: () => void): void {
    this.#waiting.push(address, go);
    this.#schedule();
  }

  #dueInMs(): number {
    return this.#paidAtMs - CREDIT_MS - this.#clock.monotonicMs();
  }

  #schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    const dueInMs = this.#dueInMs();
    if (dueInMs > 0) this.#clock.after(dueInMs, () => this.#turn());
    else setImmediate(() => this.#turn());
  }

  #turn(): void {
    this.#scheduled = false;
    // What others brought meanwhile is to be paid as well.
    if (this.#dueInMs() <= 0) for (let heard = 0; heard < HEARD_MAX; heard++) this.#waiting.shift()?.();
    if (this.#waiting.length > 0) this.#schedule();
  }
}
