import { systemClock } from '../time/clock.ts';
import type { Clock } from '../time/clock.ts';
import { Backoff, backoffMs, pollUntil } from './backoff.ts';

const [least, most] = [{ below: () => 0 }, { below: (bound: number) => bound - 1 }];

it('doubles the delay up to the maximum, and starts again after a reset', () => {
  const backoff = new Backoff(1000, 5000, least);
  expect(Array.from({ length: 5 }, () => backoff.next())).toEqual([1000, 2000, 4000, 5000, 5000]);
  expect(backoff.failures).toBe(5);
  backoff.reset();
  expect(backoff.next()).toBe(1000);
});

it('shortens a delay by up to a quarter, also at the maximum', () => {
  expect([0, 1, 5000].map((retries) => backoffMs(retries, 1000, 4000, most))).toEqual([750, 1500, 3000]);
  expect([backoffMs(5000, 0, 10), backoffMs(0, 1, 10)]).toEqual([0, 1]);
});

describe('pollUntil', () => {
  /** Each pause ends at once, and moves the clock by its length. */
  function poll(finalRead: number, limitMs: number): Promise<number> {
    let nowMs = 0;
    let reads = 0;
    const clock: Clock = {
      ...systemClock,
      monotonicMs: () => nowMs,
      after: (delayMs, run) => {
        nowMs += delayMs;
        return systemClock.after(0, run);
      },
    };
    return pollUntil(
      (read) => read === finalRead,
      { clock, limitMs },
      () => Promise.resolve(++reads),
    );
  }

  it('returns the first final result', async () => {
    expect(await poll(3, 1000)).toBe(3);
  });

  it('returns the last result when the time is up, and reads at least once', async () => {
    expect([await poll(99, 15), await poll(99, 0)]).toEqual([3, 1]);
  });
});
