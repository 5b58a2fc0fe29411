import { systemRandom } from '@coffer/kernel';
import { Backoff } from './backoff.ts';

describe('pauses after failures', () => {
  it('double up to a bound, are shorter by a quarter at most, and begin anew after a success', () => {
    const backoff = new Backoff(1000, 5000, systemRandom);
    for (const whole of [1000, 2000, 4000, 5000, 5000]) {
      const pauseMs = backoff.next();
      expect(pauseMs).toBeGreaterThanOrEqual(whole * 0.75 - 1);
      expect(pauseMs).toBeLessThanOrEqual(whole);
    }
    expect(backoff.failures).toBe(5);
    backoff.succeeded();
    expect(backoff.next()).toBeLessThanOrEqual(1000);
  });
});
