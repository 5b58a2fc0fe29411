import { isoTime } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import { CredentialsRejected, UnfinishedWrite, isRateLimit } from '@coffer/secret-store';

const CREDENTIALS_SECONDS = { first: 5, max: 300 };
/** A rate limit's pause grows to this multiple of the first. */
const GROWTH_MAX = 30;
const PAUSE_SECONDS_MAX = 3600;
/** Reads may succeed while writes are limited, so they reset the backoff only this long after a pause. */
const RECOVERY_MS = 5000;

/** Nothing is sent to the destination for `retryAfterSeconds`. It has the code of its cause. */
export class DestinationPaused extends RequestError {}

interface State {
  readonly cause: RequestError;
  readonly message: string;
  /** On the monotonic clock. */
  readonly untilMs: number;
  /** Of consecutive pauses. */
  readonly count: number;
}

/** Keeps requests from a destination that has rejected the credentials or applied a rate limit. */
export class Pause {
  readonly #clock: Clock;
  readonly #rateLimitSeconds: number;
  #state: State | undefined;
  /** The first call after a pause, for which the others wait. */
  #probe: Promise<unknown> | undefined;

  constructor(clock: Clock, rateLimitSeconds = 1) {
    this.#clock = clock;
    this.#rateLimitSeconds = rateLimitSeconds;
  }

  /** Lets the next call try the credentials, which may have been enabled again at the store. */
  retryCredentials(): void {
    if (this.#state?.cause instanceof CredentialsRejected) this.#state = undefined;
  }

  /** @throws DestinationPaused; what `call` throws */
  async run<T>(kind: 'read' | 'write', call: () => Promise<T>): Promise<T> {
    if (this.#probe) await this.#probe;
    const state = this.#state;
    if (state && state.untilMs > this.#clock.monotonicMs()) throw this.#errorOf(state);
    if (state && !this.#probe) {
      const result = this.#send(kind, call);
      this.#probe = Promise.allSettled([result]);
      return result;
    }
    return this.#send(kind, call);
  }

  async #send<T>(kind: 'read' | 'write', call: () => Promise<T>): Promise<T> {
    const before = this.#state;
    try {
      const result = await call();
      const hasRecovered = kind === 'write' || this.#clock.monotonicMs() > (before?.untilMs ?? 0) + RECOVERY_MS;
      if (this.#state === before && hasRecovered) this.#state = undefined;
      return result;
    } catch (error) {
      const cause = error instanceof UnfinishedWrite ? error.cause : error;
      if (!(cause instanceof CredentialsRejected || isRateLimit(cause))) throw error;
      const paused = this.#errorOf(this.#begin(cause, before?.cause.code === cause.code ? before.count : 0));
      throw error instanceof UnfinishedWrite ? new UnfinishedWrite(error.written, paused) : paused;
    }
  }

  #begin(cause: RequestError, count: number): State {
    const rateLimit = { first: this.#rateLimitSeconds, max: this.#rateLimitSeconds * GROWTH_MAX };
    const { first, max } = cause instanceof CredentialsRejected ? CREDENTIALS_SECONDS : rateLimit;
    const waitMs = Math.min(cause.retryAfterSeconds ?? Math.min(first * 2 ** count, max), PAUSE_SECONDS_MAX) * 1000;
    const untilMs = this.#clock.monotonicMs() + waitMs;
    if (this.#state && this.#state.untilMs >= untilMs) return this.#state;
    const message = `${cause.message}; the destination is paused until ${isoTime(this.#clock.nowMs() + waitMs)}`;
    this.#probe = undefined;
    return (this.#state = { cause, message, untilMs, count: count + 1 });
  }

  #errorOf({ cause, message, untilMs }: State): DestinationPaused {
    const retryAfterSeconds = Math.ceil((untilMs - this.#clock.monotonicMs()) / 1000);
    return new DestinationPaused(cause.code, message, { retryAfterSeconds });
  }
}
