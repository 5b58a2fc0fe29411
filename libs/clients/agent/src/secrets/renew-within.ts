import { ApiError } from '@coffer/api-client';
import type { ApiResponse } from '@coffer/api-client';
import { Backoff } from '@coffer/kernel';
import { isExpected } from '../expected-failure.ts';
import type { AgentWorld } from '../world.ts';

/** One request for a renewal, and how to wait for the next. */
export interface Renewal {
  readonly ask: () => Promise<ApiResponse | undefined>;
  /** Resolves to false where the pause was cut short: the lease is of no use any more. */
  readonly pause: (delayMs: number) => Promise<boolean>;
}

/** Asks for a renewal until the time is over; undefined where the server refuses, or was not there. */
export async function renewWithin(
  limitMs: number,
  { ask, pause }: Renewal,
  { clock, random, log }: Pick<AgentWorld, 'clock' | 'random' | 'log'>,
): Promise<ApiResponse | undefined> {
  const endMs = clock.monotonicMs() + limitMs;
  const backoff = new Backoff(500, 10_000, random);
  for (;;) {
    try {
      return await ask();
    } catch (error) {
      if (!isExpected(error)) throw error;
      log.warn('a lease could not be renewed', { error });
      const isRefused = error instanceof ApiError && error.status < 500 && error.status !== 429;
      if (isRefused || clock.monotonicMs() >= endMs || !(await pause(backoff.next()))) return undefined;
    }
  }
}
