import { environmentsOf } from './environments.ts';
import { FILTERS, found, gridOf } from './grid.ts';
import type { Listed } from './grid.ts';

const at = (path: string, updated = '2026-01-01T00:00:00Z', owner = ''): Listed => ({
  path,
  version: 1,
  updated,
  isDeleted: false,
  owner,
});

const listed = [
  at('dev/shop/stripe'),
  at('prod/shop/stripe', '2026-03-01T00:00:00Z', 'Payments'),
  at('prod/shop/adyen'),
  at('note'),
  at('prod/a'),
];

it('finds environments among the folders at the top, and none where there is one', () => {
  expect(environmentsOf(listed.map(({ path }) => path)).map(({ folder, name }) => [folder, name])).toEqual([
    ['prod', 'Production'],
    ['dev', 'Development'],
  ]);
  expect(environmentsOf(['prod/a', 'shop/b', 'dev'])).toEqual([]);
});

it('has one row for a secret of several environments, ordered by folder', () => {
  const environments = environmentsOf(listed.map(({ path }) => path));
  const rows = gridOf(listed, environments);
  expect(rows.map(({ folder, name, cells }) => [folder, name, [...cells.keys()].join()])).toEqual([
    ['', 'a', 'prod'],
    ['', 'note', ''],
    ['shop', 'adyen', 'prod'],
    ['shop', 'stripe', 'dev,prod'],
  ]);
  expect(rows.at(-1)?.owner).toBe('Payments');
  expect(rows.filter((row) => FILTERS['Missing in an environment'](row, environments)).map(({ name }) => name)).toEqual(
    ['a', 'adyen'],
  );
  const nowMs = Date.parse('2026-03-05T00:00:00Z');
  expect(rows.filter((row) => FILTERS['Changed this week'](row, environments, nowMs)).map(({ name }) => name)).toEqual([
    'stripe',
  ]);
  expect(found(rows, 'PAY shop').map(({ name }) => name)).toEqual(['stripe']);
});
