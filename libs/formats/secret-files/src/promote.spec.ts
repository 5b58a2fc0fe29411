import { parseExact } from './json-values.ts';
import { inexactInPatch, mergeKeys, selectKeys } from './promote.ts';
import type { Values } from './values.ts';

const values = (json: string): Values => parseExact(json) as Values;

it('copies the selected keys exactly, and keeps the others', () => {
  const source = values('{"__proto__":{"a":null},"n":12345678901234567890,"other":1}');
  const { selected, absent } = selectKeys(source, ['__proto__', 'n', 'toString']);
  expect(absent).toEqual(['toString']);
  const { data, changes } = mergeKeys(values('{"kept":1.0,"n":1}'), selected);
  expect(JSON.stringify(data)).toBe('{"kept":1.0,"n":12345678901234567890,"__proto__":{"a":null}}');
  expect(changes).toEqual([
    { key: 'n', change: 'changed' },
    { key: '__proto__', change: 'added' },
  ]);
});

it('names the keys that a merge patch could alter', () => {
  const incoming = values('{"null":null,"nested":{"a":{"b":null}},"old":{},"new":{"a":1},"list":[null],"n":1.0}');
  expect(inexactInPatch(incoming, ['null', 'nested', 'new'])).toEqual(['null', 'nested', 'old']);
});
