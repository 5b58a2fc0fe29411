import type { Mount } from '../api/mounts.ts';
import { declaredEnvironments, environmentsOf, inProject } from './environments.ts';
import { FILTERS, belowFolders, cellsOf, found, gridOf, listedOf, withinMount } from './grid.ts';
import type { Listed, SecretState } from './grid.ts';

const at = (path: string, updated = '2026-01-01T00:00:00Z', owner = ''): Listed => ({
  path,
  version: 1,
  updated,
  state: 'present',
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
  expect(environmentsOf(['prod/a', 'shop/b', 'prod'])).toEqual([]);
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
  const cells = rows.map((row) => cellsOf(row, environments));
  expect(cells.map(FILTERS['Missing in an environment'])).toEqual([undefined, false, undefined, false]);
  const nowMs = Date.parse('2026-03-05T00:00:00Z');
  expect(cells.map((row) => FILTERS['Changed this week'](row, nowMs))).toEqual([undefined, false, undefined, true]);
  expect(found(rows, 'PAY shop').map(({ name }) => name)).toEqual(['stripe']);
});

it.each<[object, SecretState, boolean]>([
  [{}, 'present', false],
  [{ deletion_time: '2999-01-01T00:00:00Z' }, 'present', false],
  [{ deletion_time: '2020-01-02T00:00:00Z' }, 'expired', true],
  [{ deletion_time: '2020-01-02T00:00:00.123Z' }, 'deleted', true],
  [{ deletion_time: '2020-01-02T00:00:00Z', deleted_by: { actor: 'ann' } }, 'deleted', true],
  [{ destroyed: true }, 'destroyed', true],
])('shows a version with %j as %s', (fields, state, isMissing) => {
  const version = {
    created_time: '2020-01-01T00:00:00Z',
    created_by: null,
    deletion_time: '',
    deleted_by: null,
    destroyed: false,
    ...fields,
  };
  const cell = listedOf('prod/a', { current_version: 2, versions: { 2: version } });
  expect(cell.state).toBe(state);
  expect(FILTERS['Missing in an environment']([cell, at('dev/a')])).toBe(isMissing);
});

it('tells metadata without a version from a name without metadata', () => {
  expect([listedOf('a', { current_version: 0 }).state, listedOf('a').state]).toEqual(['missing', 'listed']);
});

it('names two environments of one kind by their folders', () => {
  expect(environmentsOf(['prod/', 'staging/', 'uat/']).map(({ name }) => name)).toEqual([
    'Production',
    'staging',
    'uat',
  ]);
});

it("puts the environments' own secrets into one row, beside those of their folders", () => {
  const environments = inProject('shop/', environmentsOf(['dev', 'dev/', 'prod-eu', 'stg/']));
  const rows = gridOf(
    ['dev', 'dev/api', 'prod-eu', 'stg/api'].map((path) => at(`shop/${path}`)),
    environments,
  );
  expect(rows.map((row) => [row.name, ...cellsOf(row, environments).map(({ path }) => path)])).toEqual([
    ['shop', 'shop/dev', 'shop/prod-eu', 'shop/stg'],
    ['api', 'shop/dev/api', 'shop/stg/api', 'shop/prod-eu/api'],
  ]);
  expect(found(rows, 'prod-eu')).toHaveLength(1);
});

it("keeps a project's names, order and protection", () => {
  const environments = ['lab', 'customers'].map((name) => ({ name, isProtected: name !== 'lab', credentials: [] }));
  expect(declaredEnvironments({ environments })).toMatchObject([
    { name: 'lab', rank: 0, isProtected: false },
    { name: 'customers', rank: 1, isProtected: true },
  ]);
});

it.each(['prod/db', 'shop/prod/db', 'secret/shop/prod/db', '/secret/data/shop/prod/db'])(
  'finds %s in a project',
  (text) => {
    const mount = { path: 'secret/', type: 'kv', options: { version: '2' } } as unknown as Mount;
    const environments = inProject('shop/', environmentsOf(['prod/', 'dev/']));
    const rows = gridOf([at('shop/prod/db'), at('shop/dev/db'), at('shop/prod/api')], environments);
    expect(found(rows, withinMount(text, mount)).map(({ path }) => path)).toEqual(['db']);
  },
);

it('asks the server only for the part of a path below the folder that it searches', () => {
  const words = ['prod/db/main', 'shop/prod/db', 'api/db'];
  expect(words.map((word) => belowFolders(word, ['shop/', 'shop/prod/']))).toEqual(['db/main', 'db', 'api/db']);
});
