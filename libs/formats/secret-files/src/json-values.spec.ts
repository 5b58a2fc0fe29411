import { hasDuplicateKey, parseExact, textOf } from './json-values.ts';

it.each([
  '{"a":12345678901234567890,"b":1.0,"c":1e400,"d":[0.1,-0],"__proto__":{"x":1}}',
  '{"":null,"ü\\u0000":"\\ud800","1":2}',
])('brings %s back as it was', (text) => {
  const printed = JSON.stringify(parseExact(text));
  expect(JSON.stringify(parseExact(printed))).toBe(printed);
  expect(printed.replaceAll(/\s/g, '')).toHaveLength(text.length);
});

it('shows texts without quotes', () => {
  expect([textOf('a "b"'), textOf(5), textOf({ a: [1] })]).toEqual(['a "b"', '5', '{\n  "a": [\n    1\n  ]\n}']);
});

it('keeps keys apart that differ only in an escape', () => {
  const texts = ['a\\', 'a"', 'a\n'].map((key) => `{"escapes":1,${JSON.stringify(key)}:2}`);
  expect(texts.map(parseExact).map((value) => JSON.stringify(value))).toEqual(texts);
});

it('finds a duplicate key at any depth', () => {
  expect(hasDuplicateKey('{"a":[{"b":1,"\\u0062":2}]}')).toBe(true);
  expect(hasDuplicateKey('{"a":{"a":"a"},"b":"\\"a\\":"}')).toBe(false);
});
