import { compareSecrets, compareValues } from './compare.ts';
import { parseExact } from './json-values.ts';
import type { Values } from './values.ts';

it.each([
  ['{"a":{"b":1,"c":[{"d":1,"e":2}]}}', '{"a":{"c":[{"e":2,"d":1}],"b":1}}', 'unchanged'],
  ['{"a":[1,2]}', '{"a":[2,1]}', 'changed'],
  ['{"a":1}', '{"a":"1"}', 'changed'],
  ['{"a":12345678901234567890}', '{"a":12345678901234567891}', 'changed'],
  ['{"a":1.0}', '{"a":{"rawJSON":"1.0"}}', 'changed'],
  ['{}', '{"__proto__":{}}', 'added'],
  ['{"a":null}', '{}', 'removed'],
])('compares %s with %s: %s', (before, after, change) => {
  expect(compareValues(parseExact(before) as Values, parseExact(after) as Values)).toMatchObject([{ change }]);
});

it.each([
  [[{ values: { a: 1 } }, { values: { a: 1 } }], 'equal', [0, 0]],
  [[{ values: { a: 1 } }, { values: { a: '1' } }, { values: { a: 1 } }], 'different', [0, 1, 0]],
  [[{ values: { a: 1 } }, { values: { a: 1 } }, undefined], 'unknown', [0, 0, 'unknown']],
  [[{ keys: ['a'] }, { values: { a: 1 } }], 'unknown', ['unread', 0]],
  [[{ keys: [] }, { values: { a: null } }, undefined], 'missing', ['missing', 0, 'unknown']],
])('compares a key of %j: %s', (secrets, status, states) => {
  expect(compareSecrets(secrets)).toEqual([{ key: 'a', status, states }]);
});
