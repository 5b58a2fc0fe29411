import { SLICE_LENGTH } from '../scheduling/slices.ts';
import { parseExactJson } from './exact-json.ts';
import { jsonChunks } from './json-chunks.ts';

describe('jsonChunks', () => {
  it.each<[string, unknown]>([
    ['scalars', [null, true, -0, 1.5, NaN, '', 'a"\n\ud800']],
    ['empty containers', { a: {}, b: [], c: [[], {}] }],
    ['omitted values', { a: undefined, b: [undefined, () => 1], c: Symbol('c'), d: { toJSON: () => undefined } }],
    ['own serializations', [new Date(0), Buffer.of(1), Uint8Array.of(2), new Map(), Object('x'), { toJSON: 1 }]],
    ['exact numbers and odd names', parseExactJson('{"__proto__":1.50,"\\"":[12345678901234567890],"1":2}')],
    ['a pair at the end of a slice', `x${'😀'.repeat(SLICE_LENGTH * 2)}`],
    ['a long list', { list: Array.from({ length: 20_000 }, (_, at) => ({ at, text: 'é' })) }],
    ['a long map', Object.fromEntries(Array.from({ length: 20_000 }, (_, at) => [`name ${String(at)}`, at]))],
  ])('writes %s as JSON.stringify does, in bounded chunks', (_, value) => {
    // A small value is divided only as a part of a large one.
    for (const whole of [value, [value, Array(300).fill(0)]]) {
      const chunks = [...jsonChunks(whole, '\n')];
      expect(chunks.join('')).toBe(`${JSON.stringify(whole)}\n`);
      expect(chunks.filter((chunk) => !chunk.isWellFormed() || chunk.length > 2 * SLICE_LENGTH)).toEqual([]);
    }
  });

  it('escapes any single character of a long text as JSON.stringify does', () => {
    const codes = [...Array(0x101).keys(), 0x2028, 0xd800, 0xdfff];
    const differing = codes.filter((code) => {
      const text = `${'a'.repeat(SLICE_LENGTH)}b${String.fromCharCode(code)}c`;
      return [...jsonChunks(text)].join('') !== JSON.stringify(text);
    });
    expect(differing).toEqual([]);
  });
});
