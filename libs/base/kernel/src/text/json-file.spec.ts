import { describeInvalidJson, parseJsonFile } from './json-file.ts';

it.each([
  ['{\n  // hunter2\n  "a": 1\n}', 'line 2, column 3: JSON has no comments'],
  ['{\r\n  "a": 1 /* hunter2 */\r\n}', 'line 2, column 10: JSON has no comments'],
  ['# hunter2\n{}', 'line 1, column 1: JSON has no comments'],
  ['```json\n{"a": "hunter2"}\n```', 'line 1, column 1: a code fence'],
  ['{"a": "hunter2"}\n```\n', 'line 2, column 1: a code fence'],
  ['{\n  "a": "hunter2",\n}', 'line 2, column 17: a comma after the last item'],
  ['{"a": ["hunter2",]}', 'line 1, column 17: a comma after the last item'],
  ['{\n  “a”: “hunter2”\n}', 'line 2, column 3: typographic quotes'],
  ['{\n  "a": "hunter2”\n}', 'line 2, column 8: typographic quotes'],
  ['{"a": "hunter2”, "b": 1}', 'line 1, column 19: typographic quotes'],
  ['{"a": "“hunter2”" "b": 1}', 'line 1, column 19: expected a comma'],
  ["{'a': 'hunter2'}", 'line 1, column 2: single quotes'],
  ['{\n\u00a0"a": "hunter2"}', 'line 2, column 1: an invisible character'],
  ['{"a": hunter2}', 'line 1, column 7: unexpected text'],
  ['{"a": "C:\\hunter2"}', 'line 1, column 7: the string has an invalid escape'],
  ['{"a": "hunter2\nb"}', 'line 1, column 7: the string does not end on its line'],
  ['{\n  "a": "hunter2"\n\n', 'line 2, column 17: the text ends too early'],
  ['{}\n{"a": "hunter2"}', 'line 2, column 1: expected the end of the text'],
])('names the place and the cause in %j, and quotes nothing', (text, expected) => {
  expect(() => parseJsonFile(text, 'f.json')).toThrow(`f.json: not valid JSON at ${expected}`);
  expect(describeInvalidJson(text)).not.toContain('hunter2');
});

it('names no place in a text that is nested too deeply', () => {
  expect(describeInvalidJson('['.repeat(100_000))).toBe('not valid JSON');
});
