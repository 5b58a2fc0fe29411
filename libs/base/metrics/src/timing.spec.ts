import { describe, expect, it } from '@jest/globals';
import { Timing } from './timing.ts';

describe('timing', () => {
  it('tells quantiles to 5 %, and the sum and count of all', () => {
    const timing = new Timing();
    for (let ms = 100; ms >= 1; ms--) timing.observe(ms);
    expect([timing.count, timing.sum]).toEqual([100, 5050]);
    for (const [share, exact] of [
      [0, 1],
      [0.5, 50],
      [0.99, 99],
      [1, 100],
    ] as const) {
      const told = timing.quantiles([share])[0];
      expect(told).toBeGreaterThanOrEqual(exact * 0.999);
      expect(told).toBeLessThanOrEqual(exact * 1.051);
    }
  });

  it('takes what is no time at all, and what lasts for years', () => {
    const timing = new Timing();
    timing.observe(0);
    expect(timing.quantiles([1])[0]).toBeCloseTo(0.001);
    timing.observe(1e12);
    expect(timing.quantiles([1])[0]).toBeGreaterThan(1e7);
  });

  it('forgets durations after one to two periods, and counts them on', () => {
    const timing = new Timing();
    timing.observe(500);
    timing.endPeriod();
    timing.observe(1);
    expect(timing.quantiles([1])[0]).toBeGreaterThan(499);
    timing.endPeriod();
    expect(timing.quantiles([1])[0]).toBeLessThan(2);
    timing.endPeriod();
    expect(timing.quantiles([1])[0]).toBeNaN();
    expect(timing.count).toBe(2);
  });

  it('has the figures of each interval', () => {
    const timing = new Timing();
    for (const ms of [2, 4]) timing.observe(ms);
    timing.endInterval();
    timing.observe(9);
    expect(timing.interval).toEqual({ count: 2, sum: 6, squares: 20, min: 2, max: 4 });
    timing.endInterval();
    expect(timing.interval).toEqual({ count: 1, sum: 9, squares: 81, min: 9, max: 9 });
    timing.endInterval();
    expect(timing.interval).toBeUndefined();
  });

  it('counts by limits where asked to', () => {
    const timing = new Timing(true);
    for (const ms of [0.5, 1, 3, 20_000]) timing.observe(ms);
    expect(timing.cumulative?.slice(0, 3)).toEqual([2, 2, 3]);
    expect(timing.cumulative?.at(-1)).toBe(3);
    expect(new Timing().cumulative).toBeUndefined();
  });
});
