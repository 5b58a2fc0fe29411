import { keyOf, nameOf, prefixOf } from './consul-names.ts';

it.each([
  ['core/mounts', 'core/mounts='],
  ['a b/%/ü', 'a%20b/%25/%C3%BC='],
  ['..', '%2E.='],
  ['a//b/', 'a/%/b/%='],
  ['', '%='],
])('keeps the name %j under a key that a path of HTTP can have: %s', (name, key) => {
  expect(keyOf(name)).toBe(key);
  expect(nameOf(key)).toBe(name);
  for (let length = 0; length <= name.length; length++) expect(key).toMatch(startOf(prefixOf(name.slice(0, length))));
});

const startOf = (text: string): RegExp => new RegExp(`^${text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&')}`);

it('knows folders, and what no node wrote', () => {
  expect([nameOf('a/%/'), nameOf('a%20b/')]).toEqual(['a//', 'a b/']);
  expect([nameOf('theirs'), nameOf('%E0%A4%A=')]).toEqual([undefined, undefined]);
});
