import { Glob } from './glob.ts';
import { matchesAny, matchesGlob } from './matches-glob.ts';

describe('matchesGlob', () => {
  it.each([
    ['web', 'web', true],
    ['web', 'web2', false],
    ['web', 'Web', false],
    ['', '', true],
    ['', 'a', false],
    ['*', '', true],
    ['*', 'anything', true],
    ['w*', 'web', true],
    ['w*', 'aw', false],
    ['*.example.com', 'a.example.com', true],
    ['*.example.com', 'example.com', false],
    ['a*a', 'a', false],
    ['a*a', 'aa', true],
    ['a*b*c', 'a-b-b-c', true],
    ['a*b*c', 'a-c-b', false],
    // The piece in the middle may not reach into the end.
    ['a*bc*c', 'abc', false],
    ['**', 'x', true],
  ])('%j takes %j: %j', (pattern, text, expected) => {
    expect(matchesGlob(pattern, text)).toBe(expected);
    expect(matchesAny(['else', pattern], text)).toBe(expected);
  });
});

describe('many patterns', () => {
  it('are compared soon with many texts', () => {
    expect(matchesGlob(`${'*a'.repeat(2000)}*b`, 'a'.repeat(20_000))).toBe(false);
    const side = 'a'.repeat(40_000);
    expect(matchesGlob(`*${side}b${side}*`, 'a'.repeat(4_000_000))).toBe(false);
    const stars = new Glob('*'.repeat(1_000_000));
    const names = Array.from({ length: 50_000 }, (_, at) => `n${String(at)}`);
    expect(names.every((name) => stars.fits(name))).toBe(true);
    expect(names.filter((name) => matchesAny(names, name))).toHaveLength(50_000);
  });
});
