import { spawnSync } from 'node:child_process';
import { parseYaml, toYaml, toYamlFragment } from './yaml.ts';

/** What has a meaning in YAML, in one of its versions, or in one of its readers. */
const PARTS = [
  ...'\u2028\u2029\x85\x7f\ufeff\ufffe\0\x1b\r\n\t\xa0\u3000\u200b #:-?"\'\\%@`|>&*!{}[],=~_.+1aé😀',
  ...[
    '\n\n',
    '\n \n',
    'a line\n'.repeat(10),
    '  ',
    ': ',
    ' #',
    '- ',
    '? ',
    '---',
    '--- ',
    '...',
    '<<',
    '0x',
    'e',
    'yes',
    'null',
    '2026-01-01',
    ' 1:20:30',
  ],
  ...['x'.repeat(300), 'x '.repeat(50), '\u2028'.repeat(300)],
];

const READ_AND_COMPARE = `
import json, sys, yaml
for text, value in json.load(sys.stdin):
  try: read = yaml.safe_load(text)
  except yaml.YAMLError as error: read = repr(error)
  if read != value: print(ascii([text, read, value]))
`;

/** Numbers below a bound, the same every time (xorshift). */
function seeded(seed: number): (below: number) => number {
  let state = seed * 2_654_435_761;
  return (below) => {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    return (state >>> 0) % below;
  };
}

describe('toYaml', () => {
  it.each([
    ['x\u2028    admin:\u2028      yes', '"x\\L    admin:\\L      yes"'],
    ['\u2029\x85', '"\\P\\N"'],
    ['\x7f\ufeff', '"\\x7F\\uFEFF"'],
    ['\x1b[2J\n', '"\\e[2J\\n"'],
    ['half \ud800', '"half \ufffd"'],
    ['--- a', "'--- a'"],
  ])('lets %j neither end its line nor its document', (text, expected) => {
    expect(toYaml(text)).toBe(expected);
    expect(toYaml({ [text]: [text] })).toBe(`${expected}:\n- ${expected}`);
  });

  it.each([
    ['e1234567', 'e1234567'],
    ['0X1F', '"0X1F"'],
    ['-----BEGIN X-----\nab\n', '|\n  -----BEGIN X-----\n  ab\n'],
    ['---\nhost: db.example.com\n \nuser: application\n', '"---\\nhost: db.example.com\\n \\nuser: application\\n"'],
  ])('writes %j as Vault does', (text, expected) => {
    expect(toYamlFragment(text)).toBe(expected);
  });

  it('quotes a key that would merge maps', () => {
    expect(toYaml({ '<<': { a: 'b' } })).toBe('"<<":\n  a: b');
  });

  it('indents the lines of a text that stands alone', () => {
    expect(toYaml('a\nb: c\n')).toBe('|\n  a\n  b: c');
  });

  const hasPyYaml = spawnSync('/usr/bin/python3', ['-c', 'import yaml']).status === 0;
  (hasPyYaml ? it : it.skip)('writes texts of all kinds so that PyYAML reads the same', () => {
    const random = seeded(3);
    const text = (): string => Array.from({ length: random(7) }, () => PARTS[random(PARTS.length)]).join('');
    const values = Array.from({ length: 300 }, () => [
      text(),
      { [text()]: text(), m: { [text()]: text(), list: [text(), [text()]] } },
    ]).flat();
    const input = JSON.stringify(values.map((value) => [`${toYaml(value)}\n`, value]));
    const { stdout, stderr } = spawnSync('/usr/bin/python3', ['-c', READ_AND_COMPARE], { input, encoding: 'utf8' });
    expect([stdout, stderr]).toEqual(['', '']);
    expect(values.map((value) => parseYaml(toYamlFragment(value)))).toEqual(values);
  });
});
