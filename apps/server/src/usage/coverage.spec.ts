import { jest } from '@jest/globals';
import { DAY_MS, UsageWorld, rule } from './usage-world.fixture.ts';

const HOUR_MS = 3_600_000;
const APP = rule('kv/data/a', 'read') + rule('kv/data/b', 'read');
const containing = (text: string) => expect.arrayContaining([expect.stringContaining(text)]);
let world: UsageWorld;

const unread = (data = {}) => world.report('unread-secrets', data);
const proposal = async (data = {}) => (await world.report('policy-usage/app', data)).proposal;
const both = () => APP.replace('}\n', '}\n\n');

beforeEach(async () => {
  world = await UsageWorld.start();
  await world.put('kv/data/a', 'kv/data/b');
  await world.token('app', APP);
});
afterEach(() => world.close());

it('covers 90 days across restarts, and then lets them expire', async () => {
  await world.pass(20 * DAY_MS);
  await world.read('kv/data/a', await world.token('app'));
  await world.restart();
  await world.pass(89 * DAY_MS);
  expect(await unread()).toMatchObject({ complete: true, days: 90, secrets: [{ path: 'kv/b' }] });
  expect(await proposal()).toBe(rule('kv/data/a', 'read'));
  expect(
    (await unread({ start_time: new Date(world.clock.nowMs() - 30 * DAY_MS).toISOString() })).secrets,
  ).toHaveLength(2);
  expect(await unread({ start_time: 1 })).toMatchObject({ complete: false, gaps: containing('kept for 90 days') });
  for (let days = 0; days < 2; days++) await world.pass(94 * DAY_MS);
  expect(await world.tallyKeys()).toEqual([]);
});

it('counts by day, and leaves out the days after the end', async () => {
  await world.read('kv/data/a');
  await world.pass(DAY_MS);
  const end_time = world.now;
  await world.pass(2 * DAY_MS);
  for (const path of ['kv/data/a', 'kv/data/b']) await world.read(path);
  await world.pass(HOUR_MS);
  expect((await world.report('secret-readers', { path: 'kv/a' })).readers).toMatchObject([{ reads: 2 }]);
  expect((await world.report('secret-readers', { path: 'kv/a', end_time })).readers).toMatchObject([{ reads: 1 }]);
  expect((await unread({ end_time })).secrets).toMatchObject([{ path: 'kv/b' }]);
});

it('begins after a crash, keeps the uses before it, and proposes nothing from 12 days', async () => {
  await world.read('kv/data/a', await world.token('app'));
  await world.pass(10 * DAY_MS);
  await world.read('kv/data/b', await world.token('app'));
  await world.crash();
  const restarted = world.now;
  await world.pass(2 * DAY_MS);
  expect(await unread()).toMatchObject({
    complete: false,
    gaps: containing('stopped before it stored'),
    days: 2,
    secrets: [{ path: 'kv/b', unread_since: restarted }],
  });
  expect(await proposal()).toBe(both());
  expect((await unread({ start_time: restarted })).complete).toBe(true);
});

it('keeps every rule until it was observed for 30 days, or for the period that is asked for', async () => {
  const written = world.now;
  await world.read('kv/data/a', await world.token('app'));
  await world.pass(2000);
  for (const allow_gaps of [false, true])
    expect(await world.must('sys/internal/audit/policy-usage/app', { allow_gaps })).toMatchObject({
      data: { complete: true, proposal: both() },
      warnings: containing(`start_time (-since) ${written}`),
    });
  expect(await proposal({ start_time: written })).toBe(rule('kv/data/a', 'read'));
  await world.pass(29 * DAY_MS);
  expect(await proposal()).toBe(both());
  await world.pass(DAY_MS);
  expect(await proposal()).toBe(rule('kv/data/a', 'read'));
  await world.token('app', APP + rule('kv/data/new', 'read'));
  await world.pass(2000);
  expect(await proposal()).toContain(rule('kv/data/new', 'read'));
});

it('proposes from the time that is covered, though a crash has lost a minute', async () => {
  await world.pass(35 * DAY_MS);
  const start_time = world.now;
  await world.read('kv/data/a', await world.token('app'));
  await world.pass(7 * DAY_MS);
  await world.pass(60_000);
  await world.crash();
  for (const period of [{}, { start_time }])
    expect(await world.report('policy-usage/app', period)).toMatchObject({
      gaps: containing('stopped before it stored'),
      proposal: rule('kv/data/a', 'read'),
    });
});

it('loses little time by the crash of a node that was idle', async () => {
  await world.read('kv/data/a', await world.token('app'));
  for (const ms of [DAY_MS, 35 * DAY_MS]) await world.pass(ms);
  await world.crash();
  expect(await proposal()).toBe(rule('kv/data/a', 'read'));
});

it('proposes nothing from a period that is mostly a gap, until gaps are allowed', async () => {
  await world.read('kv/data/a', await world.token('app'));
  await world.pass(20 * DAY_MS);
  world.clock.jump(20 * DAY_MS);
  await world.pass(HOUR_MS);
  expect(await proposal()).toBe(both());
  expect(await proposal({ allow_gaps: true })).toBe(rule('kv/data/a', 'read'));
});

it.each([100 * DAY_MS, -100 * DAY_MS])('claims nothing for a clock jump of %d ms', async (jumpMs) => {
  await world.read('kv/data/a');
  await world.pass(HOUR_MS);
  world.clock.jump(jumpMs);
  await world.read('kv/data/b');
  expect(await unread()).toMatchObject({ complete: false, days: 0, gaps: containing('clock jumped') });
  await world.pass(HOUR_MS);
  world.clock.jump(-jumpMs);
  await world.pass(HOUR_MS);
  expect(await unread()).toMatchObject({ complete: false, days: 0, gaps: containing('clock jumped') });
  expect((await world.report('secret-readers', { path: 'kv/a' })).readers).toHaveLength(1);
  expect(await proposal()).toBe(both());
});

it('does not cover the time before the tallies began', async () => {
  await world.whole.node.services()?.transactor.run((tx) => tx.delete('sys/usage/ledger'));
  await world.read('kv/data/a');
  await world.pass(10 * 60_000);
  await world.pass(3 * DAY_MS);
  expect(await unread()).toMatchObject({ days: 3, gaps: containing('the tallies began'), secrets: [{ path: 'kv/b' }] });
  expect(await proposal()).toBe(both());
});

it('dates a secret by its arrival, and a policy by its last change', async () => {
  await world.pass(40 * DAY_MS);
  const later = world.now;
  await world.put('kv/data/b', 'kv/data/new');
  await world.must('sys/secrets/move', { from: 'kv/a', to: 'kv/moved' });
  await world.token('app', APP + rule('kv/data/new', 'read'));
  await world.pass(DAY_MS);
  const report = await unread();
  expect(report.secrets).toMatchObject([
    { path: 'kv/b', unread_since: report.start_time },
    { path: 'kv/moved', unread_since: later },
    { path: 'kv/new', unread_since: later },
  ]);
  expect(await world.report('policy-usage/app')).toMatchObject({ start_time: later, days: 1 });
  expect(await world.report('policy-usage/app', { start_time: report.start_time })).toMatchObject({
    gaps: containing('last changed'),
    rules: [{ action: 'keep' }, { action: 'keep' }, { action: 'keep' }],
  });
});

it('begins anew for a mount that came from another namespace, and deletes the tallies of that', async () => {
  await world.must('sys/namespaces/team');
  await world.must('team/sys/mounts/own', { type: 'kv-v2' });
  await world.put('team/own/data/a');
  await world.read('team/own/data/a');
  await world.pass(5 * DAY_MS);
  await world.must('sys/remount', { from: 'team/own', to: 'taken' });
  // The move counts when it is committed, in the background.
  await world.pass(0);
  await world.pass(DAY_MS);
  expect(await unread({ path: 'taken' })).toMatchObject({ days: 1, gaps: containing('taken/ was moved') });
  const isOfTeam = (key: string) => key.startsWith('ns/');
  expect((await world.tallyKeys()).some(isOfTeam)).toBe(true);
  await world.must('sys/namespaces/team', {}, 'delete');
  await world.pass(HOUR_MS);
  expect((await world.tallyKeys()).some(isOfTeam)).toBe(false);
});

it('keeps a policy as it is after the move of a mount that it was used on', async () => {
  const token = await world.token('app', rule('+/data/a', 'read'));
  await world.read('kv/data/a', token);
  await world.must('sys/remount', { from: 'kv', to: 'new' });
  await world.pass(40 * DAY_MS);
  expect(await proposal({ exact_paths: true })).toBe(rule('+/data/a', 'read'));
});

it('shortens the coverage only for the policies of a client that overflows the tally', async () => {
  await world.read('kv/data/a', await world.token('app'));
  await world.send(`kv/data/${'x'.repeat(9000)}`, {}, 'read', await world.token('noisy', rule('kv/*', 'read list')));
  for (const waitMs of [0, HOUR_MS]) {
    await world.pass(waitMs);
    expect(await world.report('policy-usage/noisy')).toMatchObject({
      gaps: containing('had no room'),
      proposal: rule('kv/*', 'read list'),
    });
    expect((await world.report('policy-usage/app')).gaps).toEqual([]);
  }
});

it('names the recent readers in the preview of a deletion, to a caller who may know them', async () => {
  const preview = async (path: string, token = 'root') =>
    (await world.must('sys/dependents', { path }, 'update', token)).data.dependents;
  await world.read('kv/data/b', await world.token('app'));
  await world.pass(31 * DAY_MS);
  await world.read('kv/data/a', await world.token('app'));
  await world.read('kv/data/a');
  for (const path of ['kv/metadata/a', 'kv/data/a', 'sys/mounts/kv'])
    expect(await preview(path)).toMatchObject([{ type: 'reader', names: ['token-app'] }]);
  expect(await preview('kv/metadata/b')).toEqual([]);
  const hidden = await preview('kv/metadata/a', await world.token('janitor', rule('kv/*', 'delete')));
  expect(hidden).toMatchObject([{ type: 'reader', names: [], count: 0, hidden: true }]);
});

it('does not reject a committed write because its node is being sealed', async () => {
  const usage = world.whole.node.services()?.usage;
  if (!usage) throw new Error('the node is sealed');
  const served = usage.recorder.served.bind(usage.recorder);
  jest.spyOn(usage.recorder, 'served').mockImplementationOnce((...args) => {
    usage.stop();
    return served(...args);
  });
  expect((await world.send('kv/data/late', { data: { key: 'value' } })).status).toBe(200);
});
