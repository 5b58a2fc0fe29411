import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { EngineType } from '@coffer/sdk';
import { active, kv, settled } from './mounts-world.fixture.ts';

describe('a fault of one mount', () => {
  it('in `create` is tried again with growing pauses; the others serve meanwhile', async () => {
    const { node, advance, mounts } = await active();
    for (const path of ['a', 'b', 'c']) await mounts.enable(kv(path));
    const other = node(true);
    other.failing.add('create a/');
    other.hanging.add('create b/');
    const started = other.mounts.start();
    await advance(5000);
    await started;
    expect(other.at('a/')?.unavailable).toContain('a/ could not be started; the server is retrying');
    expect(other.at('b/')?.unavailable).toBeDefined();
    expect(other.at('c/')?.unavailable).toBeUndefined();
    const tried = () => other.log.filter((line) => line === 'create a/').length;
    // It has failed twice by now.
    other.failing.clear();
    await advance(1999);
    expect(tried()).toBe(0);
    await advance(1);
    expect(tried()).toBe(1);
    expect(other.at('a/')?.unavailable).toBeUndefined();
  });

  it('whose code cannot be loaded is tried again; the others serve meanwhile', async () => {
    const { node, advance, mounts } = await active();
    await mounts.enable(kv('a'));
    const other = node(true);
    other.held.loading = Promise.reject(new Error('no such package'));
    await other.mounts.start();
    expect(other.at('sys/')?.unavailable).toBeUndefined();
    expect(other.at('a/')?.unavailable).toContain('a/ could not be started; the server is retrying');
    delete other.held.loading;
    await advance(1000);
    expect(other.at('a/')?.unavailable).toBeUndefined();
  });

  it('that is changed while its code is loaded is made once, as it is by then', async () => {
    const { node, mounts } = await active();
    const entry = await mounts.enable(kv('a'));
    const other = node(false);
    const { promise, resolve } = Promise.withResolvers<EngineType>();
    other.held.loading = promise;
    const started = other.mounts.start();
    await settled();
    expect(other.at('a/')).toBeUndefined();
    await mounts.tune(entry, {}, { description: 'changed' });
    await settled();
    resolve(other.listed);
    await started;
    await settled();
    expect(other.at('a/')?.entry.description).toBe('changed');
    expect(other.log.filter((line) => line === 'create a/')).toHaveLength(1);
  });

  it('in `stop` keeps the node from nothing', async () => {
    const { mounts, failing, hanging, advance, log, at } = await active();
    for (const path of ['a', 'b', 'c']) await mounts.enable(kv(path));
    failing.add('stop a/');
    hanging.add('stop b/');
    const stopped = mounts.stop();
    await advance(5000);
    await stopped;
    expect(log.filter((line) => line === 'stop kv')).toHaveLength(3);
    expect(at('c/')).toBeUndefined();
  });

  it('in `invalidate` has it serve nobody by old data, but begin anew', async () => {
    const { mounts, failing, engineAt, at, advance } = await active();
    await mounts.enable(kv('a'));
    const before = engineAt('a/');
    failing.add('invalidate a/');
    await before.context.transact((view) => view.putJson('config', 1));
    expect(at('a/')?.unavailable).toContain('a/ has failed; the server is retrying');
    expect(() => at('a/')?.gate?.enter()).toThrow('being changed');
    failing.clear();
    await advance(1000);
    expect(at('a/')?.unavailable).toBeUndefined();
    expect(engineAt('a/')).not.toBe(before);
    expect(before.context.signal.aborted).toBe(true);
    // The new one has its start behind it, too, and hears of changes.
    expect(engineAt('a/').leads).toHaveLength(1);
    await engineAt('a/').context.transact((view) => view.putJson('config', 2));
    expect(engineAt('a/').invalidated).toEqual(['config']);
    await expect(before.context.transact((view) => view.putJson('config', 3))).rejects.toThrow();
  });

  it('in `periodic` takes no rounds from others, and ends in time', async () => {
    const { mounts, hanging, rounds, log, advance } = await active();
    await mounts.enable(kv('a'));
    await mounts.enable(kv('b'));
    hanging.add('periodic a/');
    const round = async (): Promise<readonly string[]> => {
      log.splice(0);
      for (const run of rounds) run();
      await settled();
      return log.filter((line) => line.startsWith('periodic') && !line.includes('sys/'));
    };
    expect(await round()).toEqual(['periodic a/', 'periodic b/']);
    expect(await round()).toEqual(['periodic b/']);
    await advance(5 * 60_000);
    expect(await round()).toEqual(['periodic a/', 'periodic b/']);
  });

  it('in the revocation of its leases holds up no change of other mounts', async () => {
    const { mounts, held, at } = await active();
    await mounts.enable(kv('a'));
    held.revoke = new Promise(() => undefined);
    void mounts.disable('secret', ROOT_NAMESPACE, 'a');
    await settled();
    await mounts.enable(kv('b'));
    expect(at('a/')?.entry.tainted).toBe(true);
    expect(at('b/')?.entry.tainted).toBe(false);
  });
});

describe('a mount', () => {
  it('is told when its node no longer leads, and starts again when it does', async () => {
    const { mounts, engineAt } = await active();
    await mounts.enable(kv('a'));
    const { leads, context } = engineAt('a/');
    expect(leads.map(({ aborted }) => aborted)).toEqual([false]);
    mounts.deactivate();
    expect(leads.map(({ aborted }) => aborted)).toEqual([true]);
    expect(context.signal.aborted).toBe(false);
    await mounts.activate();
    expect(leads.map(({ aborted }) => aborted)).toEqual([true, false]);
  });

  it('is taken away when nobody is within it any more: what was begun meanwhile is undone, too', async () => {
    const { mounts, at, engineAt, log } = await active();
    await mounts.enable(kv('a'));
    const { context } = engineAt('a/');
    const { gate } = at('a/') ?? {};
    gate?.enter();
    const disabled = mounts.disable('secret', ROOT_NAMESPACE, 'a');
    await settled();
    expect(() => gate?.enter()).toThrow('being changed');
    await context.intents.record('user', { name: 'late' });
    expect(log).not.toContain('revoke a/');
    gate?.leave();
    await disabled;
    expect(log.slice(-4)).toEqual(['rollback a/ user {"name":"late"}', 'revoke a/', 'cleanUp', 'stop kv']);
  });

  it('whose data is of an older form serves on no node until that is changed', async () => {
    const { mounts, node, at, held, advance } = await active();
    const replica = node(false);
    await replica.mounts.start();
    const entry = await mounts.enable(kv('a'));
    await settled();
    const old = replica.at('a/')?.gate;
    old?.enter();
    let upgraded: () => void = () => undefined;
    held.upgrade = new Promise((resolve) => (upgraded = resolve));
    const tuned = mounts.tune(entry, {}, { options: { form: '2' } });
    await settled();
    expect(at('a/')).toMatchObject({ behind: true, starting: expect.any(Promise) as unknown });
    expect(replica.at('a/')?.behind).toBe(true);
    // A request that read there meanwhile may have seen half of the change.
    expect(() => old?.confirm(0)).toThrow('being changed');
    expect(() => replica.at('a/')?.gate?.enter()).toThrow('being changed');
    await advance(5000);
    expect(await tuned).toMatchObject({ options: { form: '2' } });
    upgraded();
    await settled();
    for (const each of [at('a/'), replica.at('a/')]) {
      expect(each?.behind).toBeUndefined();
      expect(each?.entry.dataVersion).toBe(2);
      expect(each?.gate?.enter()).toBeDefined();
    }
  });
});
