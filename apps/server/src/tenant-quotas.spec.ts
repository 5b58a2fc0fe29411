import { ManualClock } from '@coffer/testing';
import { askedNode } from './asked-node.fixture.ts';

/** After this long the mounts of a namespace rest that nobody has asked for. */
const RESTING_MS = 20 * 60_000;

describe('quotas of namespaces', () => {
  const clock = new ManualClock();
  let node: Awaited<ReturnType<typeof askedNode>>;
  beforeAll(async () => {
    node = await askedNode(clock);
  });
  afterAll(() => node.close());

  const quota = async (name: string) => (await node.ask('read', `sys/quotas/${name}`)).data;

  it('take the name of a namespace without a slash at its end', async () => {
    await node.done('sys/namespaces/plain');
    await node.done('sys/quotas/lease-count/plain', { path: 'plain', max_leases: 1 });
    await node.done('sys/quotas/rate-limit/plain', { path: 'plain', rate: 100 });
    for (const kind of ['lease-count', 'rate-limit'])
      expect(await quota(`${kind}/plain`)).toMatchObject({ path: 'plain/' });
  });

  it('go with a mount into another namespace, and outlive the former one', async () => {
    for (const name of ['from', 'to']) await node.done(`sys/namespaces/${name}`);
    await node.done('from/sys/mounts/kv', { type: 'kv' });
    await node.done('sys/quotas/lease-count/moved', { path: 'from/kv', max_leases: 1 });
    await node.done('sys/quotas/rate-limit/moved', { path: 'from/kv/a', rate: 1, interval: '1h' });
    const { migration_id: id } = await node.done('sys/remount', { from: 'from/kv', to: 'to/kv' });
    while (JSON.stringify(await node.ask('read', `sys/remount/status/${String(id)}`)).includes('in-progress'))
      await clock.advance(1);
    await node.done('sys/namespaces/from', {}, 'delete');
    while ((await node.ask('read', 'sys/namespaces/from')).status !== 404) await clock.advance(1000);
    expect(await quota('lease-count/moved')).toMatchObject({ path: 'to/kv/' });
    expect(await quota('rate-limit/moved')).toMatchObject({ path: 'to/kv/a' });
    await node.done('to/kv/a', { b: 'c' });
    expect((await node.ask('read', 'to/kv/a')).status).toBe(429);
  });

  it('keep the leases of a path that are counted anew while their namespace rests', async () => {
    await node.done('sys/namespaces/quiet');
    await node.done('sys/quotas/lease-count/other', { path: 'auth/token', max_leases: 100 });
    await node.done('sys/quotas/lease-count/quiet', { path: 'quiet/auth/token/create', max_leases: 1 });
    await node.done('quiet/auth/token/create', { policies: ['default'] });
    await clock.advance(RESTING_MS);
    await node.done('sys/quotas/lease-count/other', {}, 'delete');
    expect(await quota('lease-count/quiet')).toMatchObject({ counter: 1 });
    expect((await node.ask('update', 'quiet/auth/token/create', { policies: ['default'] })).status).toBe(429);
  });
});
