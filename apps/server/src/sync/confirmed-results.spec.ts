/* Sync requests with the header `X-Coffer-Confirm`. */
import { badRequest } from '@coffer/sdk';
import { SyncWorld } from './sync-world.fixture.ts';

const world = await SyncWorld.start();
world.headers = { 'x-coffer-confirm': 'true' };
afterAll(() => world.close());

it.each([
  ['set', { 'app-a': '1' }],
  ['remove', {}],
] as const)('%s fails until the destination is updated', async (action, values) => {
  await world.put('app', { a: '1' });
  world.store.intercept = () => Promise.reject(badRequest('access denied'));
  const failed = { status: 400, errors: [expect.stringContaining('the destination is not updated')] };
  expect(await world.association(action, 'app')).toMatchObject(failed);
  expect(await world.association(action, 'app')).toMatchObject(failed);
  world.store.intercept = () => undefined;
  expect([(await world.association(action, 'app')).status, world.store.values]).toEqual([200, values]);
});

it('take_over takes what the caller may set, and fails for the rest', async () => {
  const set = `${world.path}/associations/set`;
  const readerOf = (pattern: string): Promise<string> =>
    world.tokenWith(`path "kv/data/${pattern}" { capabilities = ["read"] }`);
  const leaver = await readerOf('*');
  for (const name of ['one', 'two']) {
    await world.put(name, { a: '1' });
    await world.must(set, { mount: 'kv', secret_name: name }, 'update', leaver);
  }
  await world.must('auth/token/revoke', { token: leaver });
  const partial = await world.call(set, { take_over: true }, 'update', await readerOf('one'));
  expect(partial).toMatchObject({ status: 400, errors: [expect.stringMatching(/taken over: 1;.*keep their owner/)] });
  const rest = await world.call(set, { take_over: true }, 'update', await readerOf('*'));
  expect(rest).toMatchObject({ status: 200, warnings: ['associations taken over: 1'] });
});

it('disabling a mount succeeds only once its copies are deleted', async () => {
  for (const mount of ['healthy', 'failing']) {
    await world.must(`sys/mounts/${mount}`, { type: 'kv-v2' });
    await world.must(`${mount}/data/${mount}`, { data: { a: '1' } });
    await world.must(`${world.path}/associations/set`, { mount, secret_name: mount });
  }
  await world.must('sys/mounts/healthy', {}, 'delete');
  expect(world.store.values).not.toHaveProperty('healthy-a');
  world.store.intercept = () => Promise.reject(badRequest('access denied'));
  const failed = { status: 400, errors: [expect.stringMatching(/copies of its secrets remain: .*access denied/)] };
  expect(await world.call('sys/mounts/failing', {}, 'delete')).toMatchObject(failed);
  expect(await world.call('sys/mounts/failing', {}, 'delete')).toMatchObject(failed);
  await world.must('sys/mounts/healthy', {}, 'delete');
  expect(world.store.values).toHaveProperty('failing-a');
});
