import { systemClock } from '@coffer/kernel';
import { FairTurns, signatureTurns } from './fair-turns.ts';
import type { Asker } from './fair-turns.ts';

const from = (remoteAddress: string, { signal } = new AbortController()): Asker => ({
  connection: { remoteAddress, remotePort: 1 },
  signal,
});

describe('places to ask a server', () => {
  it('go to clients in turn, however many logins one of them has', async () => {
    const turns = new FairTurns(systemClock, 1);
    const order: string[] = [];
    const busy = Promise.withResolvers<void>();
    const first = turns.take(from('10.0.0.1'), 0, () => busy.promise);
    const later = ['10.0.0.1', '10.0.0.1', '10.0.0.1', '10.0.0.2'].map((address) =>
      turns.take(from(address), 0, async () => void order.push(address)),
    );
    busy.resolve();
    await Promise.all([first, ...later]);
    expect(order).toEqual(['10.0.0.1', '10.0.0.2', '10.0.0.1', '10.0.0.1']);
  });

  it('are given back, also by who fails', async () => {
    const turns = new FairTurns(systemClock, 1);
    const failing = (): Promise<never> => Promise.reject(new Error('refused'));
    await expect(turns.take(from('10.0.0.1'), 0, failing)).rejects.toThrow('refused');
    expect(await turns.take(from('10.0.0.1'), 0, () => Promise.resolve('there'))).toBe('there');
  });

  it('are not waited for longer than the client does, or than the server has time', async () => {
    const timers = new Map<number, () => void>();
    const clock = { after: (delayMs: number, run: () => void) => (timers.set(delayMs, run), () => undefined) };
    const turns = new FairTurns(clock, 1);
    const busy = Promise.withResolvers<void>();
    const first = turns.take(from('10.0.0.1'), 0, () => busy.promise);
    const client = new AbortController();
    const work = (): Promise<never> => Promise.reject(new Error('must not be begun'));
    const ends = Promise.allSettled([
      turns.take(from('10.0.0.1', client), 0, work),
      turns.take(from('10.0.0.1'), 5, work),
      turns.take(from('10.0.0.1', { signal: AbortSignal.abort() } as AbortController), 0, work),
    ]);
    client.abort();
    timers.get(5000)?.();
    expect((await ends).map((end) => (end as PromiseRejectedResult).reason)).toEqual(
      Array(3).fill(
        expect.objectContaining({
          status: 503,
          code: 'standby',
          message: 'too many logins are waiting for the authentication server; try again',
        }),
      ),
    );
    busy.resolve();
    await first;
  });
});

describe('turns for signatures', () => {
  function line() {
    const turns = signatureTurns();
    const done: string[] = [];
    const ask = (address: string, client?: AbortController): Promise<unknown> =>
      turns.take(from(address, client), 0, () => Promise.resolve(done.push(address)));
    return { turns, done, ask };
  }

  it('let another address pass a flood, and turn out the flood where the line is full', async () => {
    const { ask, done } = line();
    const flood = Promise.allSettled(Array.from({ length: 1100 }, () => ask('10.0.0.1')));
    await ask('10.0.0.2');
    expect(done.indexOf('10.0.0.2')).toBe(2);
    const refused = (await flood).filter(({ status }) => status === 'rejected');
    expect(refused).toHaveLength(100);
    expect(refused[0]).toMatchObject({ reason: { status: 503 } });
  });

  it('begin nothing for a client that has hung up, though there is a place', async () => {
    const { ask, done } = line();
    const gone = new AbortController();
    const all = Promise.allSettled([ask('10.0.0.1'), ask('10.0.0.2', gone), ask('10.0.0.3')]);
    gone.abort();
    await all;
    await expect(ask('10.0.0.2', gone)).rejects.toMatchObject({ status: 503 });
    expect(done).toEqual(['10.0.0.1', '10.0.0.3']);
  });

  it('go on after work that failed, of clients that nobody knows', async () => {
    const { turns } = line();
    const failing = turns.take(undefined, 0, () => Promise.reject(new Error('no')));
    const next = turns.take(undefined, 0, () => Promise.resolve(1));
    await expect(failing).rejects.toThrow('no');
    expect(await next).toBe(1);
  });
});
