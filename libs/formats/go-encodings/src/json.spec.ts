import { parseExactJson } from '@coffer/kernel';
import { prettyJson, shortJson, sortedMaps } from './json.ts';

describe('JSON as Vault’s clients print it', () => {
  it('sorts the keys of data by their bytes, numbers among them', () => {
    const data = { b: 1, '9': 1, '10': { z: [{ y: 1, x: 2 }], a: 1 }, '\u{1f600}': 1, '\uffee': 1, A: 1 };
    expect(shortJson(sortedMaps(data))).toBe(
      '{"10":{"a":1,"z":[{"x":2,"y":1}]},"9":1,"A":1,"b":1,"\uffee":1,"\u{1f600}":1}',
    );
  });

  it('keeps the order of structures, leaves out what is undefined, and writes numbers as they came', () => {
    expect(shortJson({ b: undefined, c: 1, a: parseExactJson('1.50') })).toBe('{"c":1,"a":1.50}');
  });

  it('is JSON like that of JavaScript but for HTML', () => {
    const value = { a: [], b: {}, c: [1, { d: 'x\n"' }], e: null };
    expect(prettyJson(value)).toBe(JSON.stringify(value, null, 2));
    expect(shortJson('<a&b>\u2028')).toBe('"\\u003ca\\u0026b\\u003e\\u2028"');
  });

  it('takes names of JavaScript’s own for names', () => {
    const value = parseExactJson('{"__proto__":{"a":1},"constructor":2}');
    expect(shortJson(sortedMaps(value))).toBe('{"__proto__":{"a":1},"constructor":2}');
  });
});
