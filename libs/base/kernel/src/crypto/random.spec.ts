import { systemRandom } from './random.ts';

describe('the system’s random numbers', () => {
  it('are below their bound, each equally often, also where it divides no power of two', () => {
    const counts = new Array<number>(7).fill(0);
    for (let count = 0; count < 70_000; count++) {
      const number = systemRandom.below(7);
      counts[number] = (counts[number] ?? NaN) + 1;
    }
    expect(counts).toHaveLength(7);
    // Six standard deviations.
    for (const count of counts) expect(Math.abs(count - 10_000)).toBeLessThan(560);
    // By remainders alone it would be half of them.
    const bound = 3 * 2 ** 30;
    let low = 0;
    for (let count = 0; count < 10_000; count++) low += Number(systemRandom.below(bound) < bound / 3);
    expect(Math.abs(low - 3333)).toBeLessThan(290);
  });

  it('may be larger than 32 bits, and have no bound that is none', () => {
    expect(Array.from({ length: 100 }, () => systemRandom.below(2 ** 40)).some((number) => number > 2 ** 32)).toBe(
      true,
    );
    expect(systemRandom.below(1)).toBe(0);
    for (const bound of [0, -1, 1.5, NaN]) expect(() => systemRandom.below(bound)).toThrow(/out of range|integer/);
  });
});

describe('the system’s random bytes', () => {
  it('are never given out twice, nor left at nought', () => {
    const seen = new Set<string>();
    let noughtsAtEnds = 0;
    for (let round = 0; round < 5000; round++) {
      for (const count of [8, 12, 16, 32]) {
        const bytes = systemRandom.bytes(count);
        expect(bytes.length).toBe(count);
        noughtsAtEnds += Number(bytes[0] === 0) + Number(bytes[count - 1] === 0);
        const text = Buffer.from(bytes.subarray(0, 8)).toString('hex');
        if (seen.has(text)) throw new Error(`${text} was given out before`);
        seen.add(text);
      }
    }
    // One in 256 by chance, about 156; more by any overlap with what was overwritten.
    expect(noughtsAtEnds).toBeLessThan(400);
  });

  it('are the caller’s own: what is done with them shows nowhere else', () => {
    const first = systemRandom.bytes(12);
    const second = systemRandom.bytes(12);
    const before = Buffer.from(second).toString('hex');
    first.fill(0);
    expect(first.buffer).not.toBe(second.buffer);
    expect(Buffer.from(second).toString('hex')).toBe(before);
  });
});

describe('the system’s random texts', () => {
  it('have each of 62 characters equally often', () => {
    const counts = new Map<string, number>();
    for (let round = 0; round < 10_000; round++)
      for (const character of systemRandom.base62(62)) counts.set(character, (counts.get(character) ?? 0) + 1);
    expect([...counts.keys()].join('')).toMatch(/^[0-9A-Za-z]{62}$/);
    // Six standard deviations.
    for (const count of counts.values()) expect(Math.abs(count - 10_000)).toBeLessThan(600);
  });
});
