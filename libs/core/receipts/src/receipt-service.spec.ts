import { Secret, silentLog, systemRandom } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import type { Receipt } from '@coffer/core-api';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { ForwardSlot, Request } from '@coffer/sdk';
import { OptimisticTransactor } from '@coffer/storage';
import { TestStore } from '@coffer/testing';
import { KEY_LIFE_MS, ReceiptService } from './receipt-service.ts';
import { UNUSED_MS } from './unused-places.ts';

const SESSION = Buffer.alloc(32, 7).toString('base64url');
const slot = (number: number, more: Partial<ForwardSlot> = {}): ForwardSlot => ({
  node: 'n2',
  place: 3,
  session: SESSION,
  number,
  ...more,
});

const request = (more: Partial<Request>): Request =>
  ({
    operation: 'update',
    namespace: ROOT_NAMESPACE,
    path: 'kv/a',
    data: {},
    rawBody: Buffer.from('{"a":1}'),
    headers: {},
    token: new Secret('t1'),
    ...more,
  }) as unknown as Request;

/** A request, and by what its client knows it. */
type Asked = Partial<Request> & { readonly key?: string };

const ANSWER = { kind: 'answered', response: { data: { password: 'secret-canary' } }, warnings: [] };

function world() {
  const state = { nowMs: 1_700_000_000_000, epoch: 1 };
  const timers = new Set<() => void>();
  const hourly = new Set<() => void>();
  const clock: Clock = {
    nowMs: () => state.nowMs,
    monotonicMs: () => state.nowMs,
    after: (_, run) => {
      timers.add(run);
      return () => timers.delete(run);
    },
    every: (_, run) => {
      hourly.add(run);
      return () => hourly.delete(run);
    },
  };
  const store = new TestStore();
  const transactor = new OptimisticTransactor(store, {
    state: () => ({ role: 'active', epoch: state.epoch, sinceMs: 0 }),
  });
  const service = new ReceiptService({ backend: store, transactor, clock, random: systemRandom, log: silentLog });
  const open = async ({ key, ...more }: Asked): Promise<Receipt> => {
    const receipt = await service.open(request(more), key);
    if (!receipt) throw new Error('no receipt');
    return receipt;
  };
  const done = async (more: Asked, answer?: object): Promise<void> => {
    const receipt = await open(more);
    expect(receipt.former).toBeUndefined();
    await transactor.run((tx) => receipt.keep(tx, answer));
    receipt.end();
  };
  const former = async (more: Asked): Promise<Receipt['former']> => {
    const receipt = await open(more);
    receipt.end();
    return receipt.former;
  };
  const runTimers = async (): Promise<void> => {
    for (const run of [...timers]) {
      timers.delete(run);
      run();
      await new Promise(setImmediate);
    }
  };
  return { state, store, transactor, service, open, done, former, runTimers, hourly };
}

const keysOf = (store: TestStore): Promise<string[]> => Promise.resolve(store.keys({ from: '', to: '~' }));

describe('the receipt of a forwarded request', () => {
  it('tells its answer to who sends it again, and nobody else', async () => {
    const { done, former, state } = world();
    await done({ slot: slot(1) }, ANSWER);
    expect(await former({ slot: slot(1, { again: true }) })).toEqual({
      kind: 'answered',
      answer: ANSWER,
      atMs: state.nowMs,
    });
    const other = Buffer.alloc(32, 8).toString('base64url');
    for (const stranger of [slot(1, { session: other }), slot(1, { node: 'n3' }), slot(1, { place: 4 })])
      expect(await former({ slot: stranger })).toBeUndefined();
  });

  it('is in the store only for who knows the session', async () => {
    const { done, store } = world();
    await done({ slot: slot(1) }, ANSWER);
    const [key = ''] = await keysOf(store);
    const text = Buffer.from(store.get(key) ?? []).toString('latin1');
    expect(text).toContain('"number":1');
    for (const secret of ['secret-canary', 'password', SESSION]) expect(key + text).not.toContain(secret);
  });

  it('gives its place to the next one, behind which an old one is not done any more', async () => {
    const { done, former, store } = world();
    for (const number of [1, 2, 3]) await done({ slot: slot(number) }, ANSWER);
    expect(await keysOf(store)).toHaveLength(1);
    expect(await former({ slot: slot(2) })).toEqual({ kind: 'unknown' });
    expect(await former({ slot: slot(4) })).toBeUndefined();
  });

  it.each([
    ['has only begun', undefined],
    ['was given a long answer', { long: 'x'.repeat(40_000) }],
  ])('says that nobody knows the answer where it %s', async (_, answer) => {
    const { done, former } = world();
    await done({ slot: slot(1) }, answer);
    expect(await former({ slot: slot(1) })).toEqual({ kind: 'unknown' });
  });

  it('is waited for while the request is under way', async () => {
    const { open, transactor } = world();
    const first = await open({ slot: slot(1) });
    let second: Receipt | undefined;
    const waiting = open({ slot: slot(1, { again: true }) }).then((receipt) => (second = receipt));
    await transactor.run((tx) => first.keep(tx, ANSWER));
    expect(second).toBeUndefined();
    first.end();
    await waiting;
    expect(second?.former).toMatchObject({ answer: ANSWER });
  });

  it('goes after a day in which its place was not used', async () => {
    const { done, service, state, store, hourly } = world();
    await done({ slot: slot(1) }, ANSWER);
    state.nowMs += UNUSED_MS;
    await done({ slot: slot(1, { place: 4 }) }, ANSWER);
    service.activate();
    const look = async (): Promise<void> => {
      for (const run of hourly) run();
      for (let turn = 0; turn < 5; turn++) await new Promise(setImmediate);
    };
    await look();
    expect(await keysOf(store)).toEqual(['core/receipts/slots/n2/3', 'core/receipts/slots/n2/4']);
    state.nowMs += 1;
    await look();
    expect(await keysOf(store)).toEqual(['core/receipts/slots/n2/4']);
    service.close();
    expect(hourly.size).toBe(0);
  });

  it('is not written once another node may have led', async () => {
    const { open, transactor, state, former } = world();
    const receipt = await open({ slot: slot(1) });
    state.epoch = 3;
    await expect(transactor.run((tx) => receipt.keep(tx, ANSWER))).rejects.toMatchObject({ code: 'epoch-lost' });
    receipt.end();
    expect(await former({ slot: slot(1) })).toBeUndefined();
  });
});

describe('the receipt of a request with a key', () => {
  const KEY = 'f81d4fae-7dec-11d0-a765-00a0c91e6bf6';

  it('is that of its token', async () => {
    const { done, former } = world();
    await done({ key: KEY }, ANSWER);
    expect(await former({ key: KEY })).toMatchObject({ answer: ANSWER });
    // through whichever node
    expect(await former({ key: KEY, slot: slot(9) })).toMatchObject({ answer: ANSWER });
    expect(await former({ key: KEY, token: new Secret('t2') })).toBeUndefined();
    expect(await former({ key: KEY, token: undefined })).toBeUndefined();
  });

  it.each([
    ['path', { path: 'kv/b' }],
    ['body', { rawBody: Buffer.from('{"a":2}') }],
    ['operation', { operation: 'delete' }],
    ['wrapping', { wrapTtlSeconds: 60 }],
  ] as const)('stands for no request with another %s', async (_, other) => {
    const { done, former, open } = world();
    await done({ key: KEY }, ANSWER);
    await expect(open({ key: KEY, ...other })).rejects.toMatchObject({ code: 'bad-request' });
    // nobody waits for one that was refused
    expect(await former({ key: KEY })).toMatchObject({ answer: ANSWER });
  });

  it.each(['short', 'with spaces in the middle', 'x'.repeat(256), ['a'.repeat(20), 'b'.repeat(20)]])(
    'is refused for the key %j',
    async (given) => {
      const { service } = world();
      await expect(service.open(request({}), given)).rejects.toThrow(/Idempotency-Key: expected/);
    },
  );

  it('ends by itself', async () => {
    const { done, former, service, state, store, runTimers } = world();
    await done({ key: KEY }, ANSWER);
    service.activate();
    state.nowMs += KEY_LIFE_MS - 1;
    await runTimers();
    expect(await former({ key: KEY })).toMatchObject({ answer: ANSWER });
    state.nowMs += 1;
    await runTimers();
    expect(await keysOf(store)).toEqual([]);
    service.close();
  });

  it('is not asked for where there is neither key nor place', async () => {
    expect(await world().service.open(request({}))).toBeUndefined();
  });
});
