import { parseFilter } from './parse-filter.ts';
import type { Subject } from './parse-filter.ts';

const EVENT: Readonly<Record<Subject, string>> = {
  event_type: 'kv-v2/data-write',
  operation: 'data-write',
  source_plugin_mount: 'secret/',
  data_path: 'secret/data/foo',
  namespace: '',
};

describe('parseFilter', () => {
  it.each([
    ['', true],
    [' \n', true],
    ['data_path == secret/data/foo', true],
    ['data_path == "secret/data/foo"', true],
    ['data_path == `secret/data/foo`', true],
    ['data_path==secret/data/bar', false],
    ['data_path == secret/data/foo and operation != "data-write"', false],
    ['operation != "data-patch"', true],
    ['"/operation" == "data-write"', true],
    ['data_path contains "data/"', true],
    ['data_path not contains "data/"', false],
    ['"foo" in data_path', true],
    ['"foo" not in data_path', false],
    ['foo in data_path', true],
    ['namespace is empty', true],
    ['namespace is not empty', false],
    ['not namespace is empty', false],
    ['not not namespace is empty', true],
    // `and` binds closer than `or`, and `not` closer than both.
    ['namespace is empty or operation == "x" and operation == "y"', true],
    ['(namespace is empty or operation == "x") and operation == "y"', false],
    ['not operation == "x" and namespace is empty', true],
    ['(((namespace is empty)))', true],
    // A word in quotes is a value, whatever it says.
    ['operation == "and" or operation == "data-write"', true],
    ['operation == 12', false],
  ])('%j takes the event: %j', (filter, expected) => {
    expect(parseFilter(filter)(EVENT)).toBe(expected);
  });

  it.each([
    ['path == "x"', 'filter: expected one of event_type, operation, source_plugin_mount, data_path, namespace'],
    ['operation', 'filter: expected "==", "!=", "contains" or "is empty", found the end'],
    ['operation ==', 'filter: expected a value, found the end'],
    ['operation == )', 'filter: expected a value at character 14, found ")"'],
    ['operation == x y', 'filter: expected "and", "or" or the end at character 16, found "y"'],
    ['(operation == x', 'filter: expected ")", found the end'],
    ['operation == "x', 'filter: unrecognized syntax at ""x"'],
    ['operation matches "(a+)+$"', 'filter: "matches" is not supported'],
    ['operation not matches "a"', 'filter: "matches" is not supported'],
    [`${'('.repeat(200)}operation == x${')'.repeat(200)}`, 'filter: expected at most 60 conditions'],
    [
      `(${'operation==x or '.repeat(20)}operation==x) and (${'operation==x or '.repeat(20)}operation==x)`,
      'at most 60 conditions',
    ],
    [`operation == ${'x'.repeat(5000)}`, 'filter: expected at most 4096 characters'],
  ])('refuses %j', (filter, text) => {
    expect(() => parseFilter(filter)).toThrow(text);
  });
});
