import { parseExact } from './json-values.ts';
import { exportValues } from './export-file.ts';
import type { Target } from './export-file.ts';
import { githubMasks } from './github-masks.ts';
import { detectFormat, parseImport, readTextFile } from './import-file.ts';
import { reimportWarnings } from './reimport.ts';
import type { Values } from './values.ts';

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

it.each(['json', 'yaml'] as const)('imports any secret that was exported as %s unchanged', async (target) => {
  const { object } = arbitrary(1);
  for (let round = 0; round < 500; round++) {
    const values = object(2);
    const read = await readTextFile(new Blob([exportValues(values, target).text ?? '']));
    expect(reimportWarnings(values, target)).toEqual([]);
    expect(JSON.stringify(parseImport(read, detectFormat(read)))).toBe(JSON.stringify(values));
  }
});

it.each(['shell', 'node', 'python-dotenv', 'docker'] as const)(
  'imports an export for %s unchanged, or warns',
  (target) => {
    const restorable = Array.from({ length: 300 }, arbitrary(2).variables).filter(
      (values) => reimportWarnings(values, target).length === 0,
    );
    expect(restorable.length).toBeGreaterThan(50);
    for (const values of restorable)
      expect(parseImport(exportValues(values, target).text ?? '', '.env')).toEqual(values);
  },
);

it('reports a file that the import would reject', () => {
  for (const values of [{}, { '': 'a' }, { A: 'ä'.repeat(600_000) }])
    expect(reimportWarnings(values, 'json')).toHaveLength(1);
});

it.each<[Target, string, string]>([
  ['shell', "'$(a)", String.raw`export A=''\''$(a)'`],
  ['node', "p'a$s", `A="p'a$s"`],
  ['node', `'"`, 'A=`\'"`'],
  ['python-dotenv', '\\\\a', String.raw`A="\\\\a"`],
  ['python-dotenv', 'C:\\', 'A=C:\\'],
  ['docker', ' "a" #', 'A= "a" #'],
  ['github-actions', 'EOF\r\nB=1\nEOF_', 'A<<EOF__\nEOF\r\nB=1\nEOF_\nEOF__'],
])('quotes for %s: %j', (target, A, line) => {
  expect(exportValues({ A }, target)).toEqual({ text: `${line}\n`, errors: [], warnings: [] });
});

it.each<[Target, string, string, string]>([
  ['shell', 'a.b', 'ASCII', ''],
  ['shell', 'OPTIND', 'reserves', ''],
  ['shell', 'A', 'NUL', '\0'],
  ['shell', 'A', '128 KiB', 'ä'.repeat(65_536)],
  ['node', 'A', 'Unicode', '\ud800'],
  ['node', 'A', 'carriage', '\r'],
  ['node', 'A', 'quotes', '\'"`#'],
  ['python-dotenv', 'A', 'expands', '${B}'],
  ['python-dotenv', 'A', 'backslash', '\n\\'],
  ['docker', 'A', 'line break', '\n'],
  ['docker', 'A', '64 KiB', 'a'.repeat(65_536)],
  ['github-actions', 'A=1\nB', 'name', ''],
  ['github-actions', 'node_options', 'reserves', ''],
  ['github-actions', 'GITHUB_SHA', 'reserves', ''],
])('exports nothing for %s, and names %j: %s', (target, key, reason, value) => {
  const { text, errors } = exportValues({ GITHUB_TOKEN: 'a', [key]: `hunter2${value}` }, target);
  expect(text).toBeUndefined();
  expect(errors).toEqual([expect.stringContaining(reason)]);
  expect(errors[0]).toContain(JSON.stringify(key));
  expect(errors[0]).not.toContain('hunter2');
});

it('escapes what a terminal or a runner would act on in a name', () => {
  const { errors } = exportValues({ '\n::error::##[error]\u009b\u202e': '' }, 'github-actions');
  expect(errors[0]).toContain(String.raw`"\n::error::\u0023#[error]\u009b\u202e"`);
});

it('masks each line and nested string, and starts no other command', () => {
  const masks = ['a%250A', '::error::b', 'c', '{"d":"e"}', 'e'].map((mask) => `::add-mask::${mask}\n`);
  expect(githubMasks({ A: 'a%0A\r::error::b\n\n c', B: { d: 'e' }, C: '' })).toBe(masks.join(''));
});

it.each([
  ['compose', 'pa$$word #"\n', 'A="pa\\$\\$word #\\"\\n"\n'],
  ['dotenv-expand', 'ab$cd #', "A='ab\\$cd #'\n"],
  ['dotenv-expand', ' a\\', undefined],
] as const)('keeps %s from changing %j', (target, value, text) => {
  expect(exportValues({ A: value }, target).text).toBe(text);
});
