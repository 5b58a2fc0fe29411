/** The rows of `bench:features`, its options and its table. Nothing is started or timed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PLUGINS } from '../../apps/server/dist/plugins.js';
import { SeededData } from './features/data.mjs';
import { readOptions } from './features/options.mjs';
import { resultsTable } from './features/report.mjs';
import { ROWS, WITHOUT_ROW } from './features/rows.mjs';

const namesOf = (rows) => rows.map(({ name }) => name);

test('each built-in engine, auth method and database has a row, or a reason why not', () => {
  const typesOf = (kind) => PLUGINS.filter((plugin) => plugin.kind === kind).map(({ names }) => names[0]);
  const databases = PLUGINS.flatMap((plugin) => plugin.databases ?? []);
  const builtIn = [
    ...typesOf('secret').map((type) => `secrets/${type}`),
    ...[...typesOf('auth'), 'token'].map((type) => `auth/${type}`),
    ...databases.map((name) => `database/${name.replace('-database-plugin', '')}`),
  ];
  const covered = new Set(ROWS.flatMap(({ covers = [] }) => covers));
  assert.deepEqual([...covered, ...Object.keys(WITHOUT_ROW)].sort(), builtIn.sort());
});

test('names are unique, and each floor is a row', () => {
  assert.deepEqual(namesOf(ROWS), [...new Set(namesOf(ROWS))]);
  const floors = new Set(ROWS.flatMap(({ floor = [] }) => floor));
  assert.deepEqual([...floors].sort(), namesOf(ROWS.filter(({ isFloor }) => isFloor)).sort());
});

test('--only selects by the beginning of a name, and adds floors', () => {
  const { rows } = readOptions(['--only=login-userpass,pki-issue']);
  assert.deepEqual(namesOf(rows), ['floor-password-hash', 'pki-issue-ec', 'pki-issue-rsa', 'login-userpass']);
});

for (const [argument, message] of [
  ['--only=pki,issue', /no row begins with "issue"/],
  ['--only=pki,', /no row begins with ""/],
  ['--scale=0', /--scale: expected a positive number/],
  ['--seconds=Infinity', /--seconds: expected a positive number/],
])
  test(`rejects ${argument}`, () => assert.throws(() => readOptions([argument]), message));

test('data depends on the seed, and on nothing else', () => {
  const secretOf = (seed) => new SeededData({ seed, scale: 1 }).secret('label', 2);
  assert.deepEqual(secretOf('1'), secretOf('1'));
  assert.notDeepEqual(Object.values(secretOf('1')), Object.values(secretOf('2')));
});

test('the table begins with the worst ratio, and has none where a server failed or did not run', () => {
  const took = (wallMs) => ({ wallMs, cpuMs: 1 });
  const measured = [
    { row: { name: 'own', runs: 1, goalMs: 500 }, results: [took(600), undefined] },
    { row: { name: 'broken' }, results: [took(1), { error: new Error('refused') }] },
    { row: { name: 'won' }, results: [took(1), took(4)] },
    { row: { name: 'lost', runs: 1, floor: 'floor' }, results: [took(120), took(60)] },
    { row: { name: 'floor', runs: 1, isFloor: true }, results: [took(40), undefined] },
  ];
  assert.deepEqual(resultsTable(measured, ['Coffer', 'Vault'], 1).split('\n').slice(2), [
    '| lost | 0.50 | 120 / 60.0 ms | 1.00 / 1.00 | 3.00 × floor |',
    '| won | 4.00 | 1000 / 250 a second | 1.00 / 1.00 |  |',
    '| own |  | 600 / - ms | 1.00 / - | misses 500 ms |',
    '| broken |  | 1000 / failed a second | 1.00 / failed |  |',
    '| floor |  | 40.0 / - ms |  |  |',
  ]);
});
