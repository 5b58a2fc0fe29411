import type { ShownBy } from '@coffer/core-api';
import { world } from './world.fixture.ts';

describe.each(['service', 'batch'] as const)('the %s token of a UI session', (type) => {
  async function session() {
    const w = world();
    const { token, entry } = await w.create({ type });
    await w.transactor.run((tx) => w.tokens.uiSessions.extend(tx, entry));
    // Without a dependent, the lock would revoke it.
    if (type === 'service') await w.create({ parent: entry });
    const lock = () => w.transactor.run((tx) => w.tokens.uiSessions.end(tx, entry));
    const isAccepted = async () => [
      (await w.tokens.lookup(token, {} as ShownBy)) !== undefined,
      await w.transactor.run((tx) => w.tokens.stillGood(tx, entry)),
    ];
    return { ...w, entry, lock, isAccepted };
  }

  it.each(['a lock', 'the idle timeout'])('is rejected after %s', async (ending) => {
    const { lock, clock, isAccepted } = await session();
    expect(await isAccepted()).toEqual([true, true]);
    await (ending === 'a lock' ? lock() : clock.advance(17 * 60_000));
    expect(await isAccepted()).toEqual([false, false]);
  });

  it('commits no write that was under way at the lock', async () => {
    const { transactor, tokens, entry, lock, store } = await session();
    await transactor.run(async (tx) => {
      if (!(await tokens.stillGood(tx, entry))) return;
      await lock();
      tx.put('written', new Uint8Array(1));
    });
    expect(await store.get('written')).toBeUndefined();
  });
});
