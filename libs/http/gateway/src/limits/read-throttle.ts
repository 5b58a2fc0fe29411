import { FairQueue, systemClock } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';

/**
 * The rate of all unauthenticated clients together. Reading it takes a few percent of the event loop, and a new client
 * with a small request waits no longer than eight large chunks take.
 */
const BYTES_PER_MS = 16_000;
/** The burst that passes without a wait: one large chunk. */
const CREDIT_MS = 4;
/** The longest wait, which new clients share. */
const DEBT_MS_MAX = 50;
/** Connections that resume in one turn of the event loop: how much each will send is unknown. */
const RESUMED_MAX = 4;

/**
 * A leaky bucket for the bytes of unauthenticated connections, in force while authenticated clients are active.
 * Throttled sockets are not read, so TCP applies backpressure. They resume round-robin by address.
 */
export class ReadThrottle {
  readonly #hasActiveClients: () => boolean;
  readonly #clock: Clock;
  readonly #waiting = new FairQueue<() => void>(Number.POSITIVE_INFINITY);
  /** When the bucket is empty. */
  #emptyAtMs = Number.NEGATIVE_INFINITY;
  #scheduled = false;

  /** @param hasActiveClients whether authenticated clients have sent requests recently */
  constructor(hasActiveClients: () => boolean, clock: Clock = systemClock) {
    this.#hasActiveClients = hasActiveClients;
    this.#clock = clock;
  }

  /** Whether unauthenticated connections may be read now. */
  get open(): boolean {
    return this.#waiting.length === 0 && this.#dueInMs() <= 0;
  }

  /** Counts what an unauthenticated client sent. */
  charge(bytes: number): void {
    if (!this.#hasActiveClients()) return;
    const nowMs = this.#clock.monotonicMs();
    this.#emptyAtMs = Math.min(Math.max(nowMs, this.#emptyAtMs) + bytes / BYTES_PER_MS, nowMs + DEBT_MS_MAX);
  }

  /** Calls `resume` when a connection of the address may be read, in a later turn of the loop. */
  wait(address: string, resume: () => void): void {
    this.#waiting.push(address, resume);
    this.#schedule();
  }

  #dueInMs(): number {
    return this.#emptyAtMs - CREDIT_MS - this.#clock.monotonicMs();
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
    // Other connections may have filled the bucket meanwhile.
    if (this.#dueInMs() <= 0) for (let resumed = 0; resumed < RESUMED_MAX; resumed++) this.#waiting.shift()?.();
    if (this.#waiting.length > 0) this.#schedule();
  }
}
