import { Needle } from './needle.ts';

describe('a needle', () => {
  it('is found where the engine finds it', () => {
    let state = 7;
    // D. H. Lehmer's generator: the same texts each time.
    const below = (limit: number): number => (state = (state * 48_271) % 0x7fff_ffff) % limit;
    const textOf = (length: number): string => Array.from({ length }, () => (below(9) === 0 ? 'b' : 'a')).join('');
    for (let round = 0; round < 300; round++) {
      const hay = textOf(30_000);
      const [begin, from] = [below(30_000), below(10_000)];
      // Some are there, some are not, and all are long enough for the search of our own.
      const needle = new Needle(round % 2 ? hay.slice(begin, begin + 40) : textOf(12));
      expect(needle.indexIn(hay, from)).toBe(hay.indexOf(needle.text, from));
    }
  });

  it('takes no long time for any text', () => {
    const side = 'a'.repeat(50_000);
    expect(new Needle(`${side}b${side}`).isIn('a'.repeat(5_000_000))).toBe(false);
  });
});
