import { quotable } from './quotable.ts';

it.each([
  ['no\n  such key in this vault', 'no such key'],
  ['bad secret a"b', ''],
  ['bad body {"secret":"a\\"b"}', ''],
])('makes %j into %j', (message, shown) => expect(quotable(message, ['', undefined, 'a"b'], 11)).toBe(shown));
