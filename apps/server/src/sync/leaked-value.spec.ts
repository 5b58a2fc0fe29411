import { SyncWorld } from './sync-world.fixture.ts';

const value = 'Zq81xw0Lm4Tb-synced';

it('counts a leaked value as exposed until its sync destination has the new one', async () => {
  const world = await SyncWorld.start();
  const report = async () => (await world.must('sys/incidents/report', { value })).data;
  await world.sync('app', { a: value });
  await world.must('sys/sync/config', { disabled: true }, 'patch');
  await world.put('app', { a: 'new' });
  expect(await report()).toMatchObject({
    copies: [{ status: 'replaced', synced_copies: [{ external_names: ['app-a'], sync_status: 'PENDING' }] }],
    still_exposed: [{ path: 'kv/app', remedy: expect.stringContaining('may still have the value') }],
  });
  await world.must('sys/sync/config', { disabled: false }, 'patch');
  await world.pass(60_000);
  // This node has no audit device, which leaves leases unknown.
  expect(await report()).toMatchObject({ still_exposed: [], complete: false, contained: false });
  await world.close();
});
