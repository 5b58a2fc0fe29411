import { shortList } from './short-list.ts';

it('names all items up to the limit, and counts the rest', () => {
  expect(shortList(['a', 'b'], 2)).toBe('a, b');
  expect(shortList(['a', 'b', 'c'], 2)).toBe('a, b and 1 more');
});
