import { pauseMsAfter } from './pause.ts';

describe('pauses after wrong codes', () => {
  it('come after every few, and double up to 15 minutes', () => {
    const pauses = Array.from({ length: 18 }, (_, count) => pauseMsAfter(count + 1, 3, 30) / 1000);
    expect(pauses).toEqual([0, 0, 30, 0, 0, 60, 0, 0, 120, 0, 0, 240, 0, 0, 480, 0, 0, 900]);
    expect(pauseMsAfter(3_000_000, 3, 30)).toBe(900_000);
  });
});
