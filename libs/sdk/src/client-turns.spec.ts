import { ClientTurns } from './client-turns.ts';

function line() {
  const turns = new ClientTurns();
  const done: string[] = [];
  const ask = (remoteAddress: string, signal = new AbortController().signal): Promise<unknown> =>
    turns.take({ connection: { remoteAddress, remotePort: 1 }, signal }, async () => {
      done.push(remoteAddress);
      await Promise.resolve();
    });
  return { turns, done, ask };
}

describe('ClientTurns', () => {
  it('lets another address pass a flood, and turns out the flood where the line is full', async () => {
    const { ask, done } = line();
    const flood = Promise.allSettled(Array.from({ length: 1100 }, () => ask('10.0.0.1')));
    await ask('10.0.0.2');
    expect(done.indexOf('10.0.0.2')).toBe(2);
    const refused = (await flood).filter(({ status }) => status === 'rejected');
    expect(refused).toHaveLength(100);
    expect(refused[0]).toMatchObject({ reason: { status: 503 } });
  });

  it('begins nothing for a client that has hung up', async () => {
    const { ask, done } = line();
    const gone = new AbortController();
    const all = Promise.allSettled([ask('10.0.0.1'), ask('10.0.0.2', gone.signal), ask('10.0.0.3')]);
    gone.abort();
    expect((await all)[1]).toMatchObject({ reason: { code: 'gateway-timeout' } });
    expect(done).toEqual(['10.0.0.1', '10.0.0.3']);
  });

  it('goes on after work that failed', async () => {
    const { turns } = line();
    const failing = turns.take(undefined, () => Promise.reject(new Error('no')));
    const next = turns.take(undefined, () => Promise.resolve(1));
    await expect(failing).rejects.toThrow('no');
    expect(await next).toBe(1);
  });
});
