import { parseExact } from './exact-json.ts';
import { exportValues } from './export-file.ts';
import { FORMATS, detectFormat, parseImport, readTextFile } from './import-file.ts';
import type { Values } from './store.ts';

const PIECES = [
  ...' \t\n\r\\"\'`$#=:,-?!&*|>%@{}[]~nä😀\u001b\u007f\u0085\u00a0\u2028\ufeff\uffff“”',
  ...['\r\n', '${A}', ' #', ': ', '---', '...', '<<', 'null', 'no', '0123', '1e3', 'export ', '__proto__', 'toJSON'],
];
const BINARY = ['\0', '\ud800', '\udfff'];
const LITERALS = ['null', 'true', '0', '-0', '1.0', '1E400', '-2.5e-7', '12345678901234567890', '[]', '{}'];
const NAMES = ['A', 'export', '__proto__', 'a.b-c', '1', 'null', 'ä', 'k'.repeat(1100)];

/** Generators of arbitrary secrets; the same ones for a seed. */
function arbitrary(seed: number) {
  let state = seed;
  const below = (bound: number): number => (state = (state * 48_271) % 2_147_483_647) % bound;
  const pick = (from: readonly string[]): string => from[below(from.length)] ?? '';
  const some = <T>(make: () => T): T[] => Array.from({ length: 1 + below(4) }, make);
  const text = (): string => some(() => pick([...PIECES, ...BINARY, ...NAMES])).join('');
  const object = (depth: number): Values => Object.fromEntries(some(() => [text(), value(depth)]));
  const value = (depth: number): unknown => {
    const kind = below(depth === 0 ? 2 : 4);
    if (kind < 2) return kind === 0 ? text() : parseExact(pick(LITERALS));
    return kind === 2 ? some(() => value(depth - 1)) : object(depth - 1);
  };
  const variables = (): Values =>
    Object.fromEntries(some(() => [pick(NAMES), some(() => pick(['', ...PIECES])).join('')]));
  return { object, variables };
}

it.each(FORMATS)('imports any secret that was exported as %s unchanged', async (format) => {
  const { object, variables } = arbitrary(1);
  for (let round = 0; round < 500; round++) {
    const values = format === '.env' ? variables() : object(2);
    const { text, losses } = exportValues(values, format);
    const read = await readTextFile(new Blob([text]));
    expect(losses).toEqual([]);
    expect(JSON.stringify(parseImport(read, detectFormat(read)))).toBe(JSON.stringify(values));
  }
});

it('names exactly the keys that .env does not restore', async () => {
  const { object } = arbitrary(2);
  for (let round = 0; round < 500; round++) {
    const some = object(1);
    const values = { ...some, ANY: Object.values(some)[0], KEPT: 'a' };
    const { text, losses } = exportValues(values, '.env');
    const imported = parseImport(await readTextFile(new Blob([text])), '.env');
    const lost = Object.entries(values).filter(([key, value]) => imported[key] !== value);
    expect(losses).toEqual(lost.map(([key]) => expect.stringContaining(JSON.stringify(key))));
  }
});

it('leaves nothing in .env for a shell to expand', () => {
  expect(exportValues({ A: '$(a)', B: "'`b`$c" }, '.env').text).toBe("A='$(a)'\nB=\"'\\`b\\`\\$c\"\n");
});

it.each(FORMATS)('reports a %s file that the import would reject', (format) => {
  for (const values of [{}, { '': 'a' }, { A: 'ä'.repeat(600_000) }])
    expect(exportValues(values, format).losses).toHaveLength(1);
});
