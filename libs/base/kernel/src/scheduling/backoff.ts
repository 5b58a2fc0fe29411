import { systemRandom } from '../crypto/random.ts';
import type { Random } from '../crypto/random.ts';
import { sleep } from '../time/clock.ts';
import type { Clock } from '../time/clock.ts';

type Jitter = Pick<Random, 'below'>;

/** For stored schedules, and for retries that do not compete with those of other clients. */
export const NO_JITTER: Jitter = { below: () => 0 };

/**
 * Exponential backoff: `firstMs`, doubled for each earlier retry, up to `maxMs`. Jitter shortens the delay by up to a
 * quarter, so that clients that failed together do not retry together. Wait with `sleep` or `Clock.after`.
 *
 * @param retries 0 after the first failure
 */
export function backoffMs(retries: number, firstMs: number, maxMs: number, random: Jitter = systemRandom): number {
  const delayMs = Math.min(firstMs * 2 ** Math.min(retries, 30), maxMs);
  return delayMs - random.below(Math.floor(delayMs / 4) + 1);
}

/** `backoffMs` with a count of consecutive failures. */
export class Backoff {
  readonly #delayMs: (retries: number) => number;
  #failures = 0;

  constructor(firstMs: number, maxMs: number, random?: Jitter) {
    this.#delayMs = (retries) => backoffMs(retries, firstMs, maxMs, random);
  }

  get failures(): number {
    return this.#failures;
  }

  /** Counts a failure. @returns the delay before the next attempt, in milliseconds */
  next(): number {
    return this.#delayMs(this.#failures++);
  }

  reset(): void {
    this.#failures = 0;
  }
}

export interface RetryLimit {
  readonly clock: Clock;
  /** No pause begins after this long. */
  readonly limitMs: number;
  readonly signal: AbortSignal;
}

/**
 * Repeats `work` while it fails with a transient error, with pauses that grow to a second.
 *
 * @throws the last error of `work`; the signal's reason if it ends a pause
 */
export async function retryWhile<T>(
  isTransient: (error: Error) => boolean,
  { clock, limitMs, signal }: RetryLimit,
  work: () => Promise<T>,
): Promise<T> {
  const untilMs = clock.monotonicMs() + limitMs;
  for (let retries = 0; ; retries++) {
    try {
      return await work();
    } catch (error) {
      if (!isTransient(error as Error) || clock.monotonicMs() >= untilMs) throw error;
    }
    await sleep(clock, backoffMs(retries, 250, 1000), signal);
  }
}

/**
 * Calls `read` until its result is final or the time is up, with pauses that grow from 10 to 100 ms. It calls `read` at
 * least once.
 *
 * @returns the last result, which is not final if the time is up
 * @throws what `read` throws; the signal's reason if it ends a pause
 */
export async function pollUntil<T>(
  isFinal: (result: T) => boolean,
  { clock, limitMs, signal }: Omit<RetryLimit, 'signal'> & { readonly signal?: AbortSignal },
  read: () => Promise<T>,
): Promise<T> {
  const untilMs = clock.monotonicMs() + limitMs;
  for (let polls = 0; ; polls++) {
    const result = await read();
    if (isFinal(result) || clock.monotonicMs() >= untilMs) return result;
    await sleep(clock, backoffMs(polls, 10, 100), signal);
  }
}
