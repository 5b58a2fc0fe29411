import { detectFormat, parseImport, readTextFile } from './import-file.ts';

const parse = (text: string): unknown => parseImport(text, detectFormat(text));

const VALUES = { USER: 'zoë', URL: 'https://db/a?b=c#d', KEY: 'one\ntwo\n' };
const FILES = {
  '.env': '# shop\nexport USER = zoë # owner\n\nURL=https://db/a?b=c#d\nKEY="one\ntwo\n"\n',
  JSON: '{\n\t"USER": "zoë",\n\t"URL": "https://db/a?b=c#d",\n\t"KEY": "one\\ntwo\\n"\n}\n',
  YAML: '# shop\n---\nUSER: zoë # owner\nURL: https://db/a?b=c#d\nKEY: |\n  one\n  two\n',
};
const SAVED: Record<string, (text: string) => Buffer> = {
  'UTF-8': (text) => Buffer.from(text),
  'BOM and CRLF': (text) => Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`),
  CR: (text) => Buffer.from(text.replaceAll('\n', '\r')),
  'UTF-16LE': (text) => Buffer.from(`\uFEFF${text}`, 'utf16le'),
  'UTF-16BE': (text) => Buffer.from(`\uFEFF${text}`, 'utf16le').swap16(),
};
const read = (bytes: Buffer): Promise<string> => readTextFile(new Blob([new Uint8Array(bytes)]));

for (const [format, text] of Object.entries(FILES))
  for (const [encoding, save] of Object.entries(SAVED))
    it(`reads ${format} saved with ${encoding}`, async () => {
      expect(parse(await read(save(text)))).toEqual(VALUES);
    });

it('rejects files that it would misread', async () => {
  await expect(read(Buffer.from('A=zoë', 'latin1'))).rejects.toThrow('not valid UTF-8');
  await expect(read(Buffer.from('A=b', 'utf16le'))).rejects.toThrow('UTF-16 without a byte order mark');
  await expect(read(Buffer.alloc(2 ** 20 + 1, 'a'))).rejects.toThrow('larger than 1 MiB');
});

it.each([
  ['A=', ''],
  ['A= # none', ''],
  ['A=#fff', '#fff'],
  ['\uFEFFA=b: c', 'b: c'],
  ['A=dG9rZW4==', 'dG9rZW4=='],
  ["A=it's", "it's"],
  ['A=" b # c " # d', ' b # c '],
  [String.raw`A="1\n\"2\"\\n\d"`, '1\n"2"\\n\\d'],
  [String.raw`A='C:\new\'`, 'C:\\new\\'],
  ['A=`"b" \'c\'`', `"b" 'c'`],
  [String.raw`A='it'\''s'`, "it's"],
  ['A=${B}/$C', '${B}/$C'],
  ["A='1\n# 2\nB=3'", '1\n# 2\nB=3'],
])('reads %j', (text, value) => {
  expect(parse(text)).toEqual({ A: value });
});

it('keeps the digits of numbers, and nested values', () => {
  const yaml = 'a: 0123\nb: 0x1F\nc: 1.10\nd: 12345678901234567890\ne: no\nf: true\ng: 2026-01-02\n007: {h: [1]}';
  const json = '{"a":"0123","b":"0x1F","c":1.10,"d":12345678901234567890,"e":"no","f":true,"g":"2026-01-02",';
  for (const text of [yaml, `${json}"007":{"h":[1]}}`])
    expect(JSON.stringify(parse(text))).toBe(`${json}"007":{"h":[1]}}`);
});

it('resolves YAML anchors and merge keys', () => {
  expect(parse('a: &a {b: 1}\nc:\n  <<: *a\n  d: 2')).toEqual({ a: { b: 1 }, c: { b: 1, d: 2 } });
});

it.each(['__proto__=a', '{"__proto__":"a"}', '__proto__: a'])('keeps the key of %j', (text) => {
  expect(JSON.stringify(parse(text))).toBe('{"__proto__":"a"}');
});

it.each([
  ['A=1\nhunter2', 'Line 2: expected KEY=value'],
  ['A=1\n\nA=hunter2', 'Line 3: A is defined twice'],
  ['A="hunter2\nB=2', 'Line 1: the value of A has no closing quote'],
  ['A="a"hunter2', 'continues after its closing quote'],
  [`A=${'x'.repeat(64)}\nhunter2=`, 'Line 2: expected KEY=value'],
  [`A=${'x'.repeat(76)}\nAB==\nB=1`, 'Line 2: expected KEY=value'],
  ['A=“hunter2”', 'typographic quotes'],
  ['A=1\nB=hunter2\0', 'Line 2 has a NUL byte'],
  ['A=\npostgres://app:hunter2@db?ssl=true', 'Line 2: expected KEY=value'],
  ['\u001bA=1\n\u001bA=hunter2', '"\\u001bA" is defined twice'],
  ['# nothing', 'no keys'],
  ['{"a": hunter2}', 'not valid JSON at line 1, column 7'],
  ['{"a": 1,\n"a": "hunter2"}', 'Line 2: a key is defined twice'],
  ['["hunter2"]', 'not a list'],
  ['{"": "hunter2"}', 'empty name'],
  ['a: 1\na: hunter2', 'Line 2: a key is defined twice'],
  ['a: !hunter2', 'tags are not supported'],
  ['a: *hunter2', 'alias'],
  ['a: &hunter2', 'anchor'],
  ['a: &a [*a]', 'alias'],
  ['a: 1\n---\nb: hunter2', 'Line 2: a second YAML document'],
  ['a: "hunter2', 'invalid YAML'],
])('rejects %j without quoting a value', (text, message) => {
  expect(() => parse(text)).toThrow(message);
  expect(() => parse(text)).not.toThrow('hunter2');
});

it('takes an empty variable after a long key for a variable', () => {
  expect(Object.keys(parseImport(`A=${'a'.repeat(64)}\nLOG=\nlog=`, '.env'))).toEqual(['A', 'LOG', 'log']);
});

it.each([2000, 100_000])('rejects %i levels of nesting', (levels) => {
  const nested = '['.repeat(levels) + ']'.repeat(levels);
  for (const text of [`{"a":${nested}}`, `a: ${nested}`]) expect(() => parse(text)).toThrow('nested too deeply');
});
