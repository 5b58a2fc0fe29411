import { silentLog } from '@coffer/kernel';
import { ROOT_NAMESPACE, RequestError } from '@coffer/sdk';
import { LiveEvent } from './live-event.ts';
import { missedEvent } from './notice.ts';
import { Subscribers } from './subscribers.ts';
import type { Asker } from './subscribers.ts';
import type { Subscription } from './subscription.ts';

/** Counts as some 400 KB. */
const LONG = 'x'.repeat(100_000);

function eventOf(id: string, count = 0, path = LONG): LiveEvent {
  const record = missedEvent(id, 0, ROOT_NAMESPACE, count);
  return new LiveEvent({ ...record, metadata: { ...record.metadata, path } }, 'vault://test', () => '');
}

function world() {
  const token = { isGood: true };
  const reauthorize = (): Promise<object> =>
    token.isGood
      ? Promise.resolve({ principal: { acl: { decide: () => ({ effect: 'permit' }) }, connection: {} } })
      : Promise.reject(new RequestError('invalid-token'));
  const subscribers = new Subscribers({
    authorizer: () => ({ requireOpen: () => Promise.resolve() }),
    tokens: () => ({ keysOf: () => [] }),
    log: silentLog,
  });
  /** To the events with this id. */
  const subscribe = (address: string, wanted: string): Subscription => {
    const selection = { has: ({ id }: { id: string }) => id === wanted };
    return subscribers.add({ token: { entityId: '' }, address, selection, reauthorize } as unknown as Asker, {
      wordsOf: ({ record }) => Buffer.from(`${record.id} ${String(record.metadata.count)}`),
      noticeOf: (count) => eventOf('missed', count, ''),
    });
  };
  const tell = async (id: string, times: number): Promise<void> => {
    for (let count = 0; count < times; count++) await subscribers.hear(eventOf(id, count));
  };
  return { token, subscribers, subscribe, tell };
}

const next = async (subscription: Subscription): Promise<string> => String((await subscription.next()).value);

describe('events that wait for slow subscribers', () => {
  it('are dropped where they fill the memory, those of the holder with the most, who is told', async () => {
    const { subscribe, tell } = world();
    const modest = subscribe('10.0.0.1', 'modest');
    const greedy = ['a', 'b', 'c'].map((id) => subscribe('10.0.0.2', id));
    await tell('modest', 60);
    for (const id of ['a', 'b', 'c']) await tell(id, 50);
    expect(await next(modest)).toBe('modest 0');
    expect(await Promise.all(greedy.map(next))).toEqual(['missed 50', 'missed 50', expect.stringMatching(/^missed/)]);
  });

  it('count once for all who wait for them, and no more when they are taken', async () => {
    const { subscribe, tell } = world();
    const all = Array.from({ length: 10 }, () => subscribe('10.0.0.1', 'a'));
    for (let round = 0; round < 3; round++) {
      await tell('a', 100);
      for (const each of all)
        for (let count = 0; count < 100; count++) expect(await next(each)).toBe(`a ${String(count)}`);
    }
  });

  it('are dropped with the right to hear them', async () => {
    const { token, subscribers, subscribe, tell } = world();
    const subscription = subscribe('10.0.0.1', 'a');
    await tell('a', 2);
    token.isGood = false;
    await tell('a', 1);
    expect(subscribers.count).toBe(0);
    expect((await subscription.next()).done).toBe(true);
  });
});

it('leaves capacity for other tenants, however many entities one subscribes with', () => {
  const { subscribers } = world();
  const askerIn = (path: string, entityId: string): Asker => ({ token: { entityId, namespace: { path } } }) as Asker;
  for (let at = 0; at < 3000; at++) subscribers.add(askerIn(`red/${String(at)}/`, String(at)), {} as never);
  expect(() => subscribers.refuseTooMany(askerIn('red/', 'new'))).toThrow('allows 3000');
  for (const path of ['blue/', '']) expect(() => subscribers.refuseTooMany(askerIn(path, 'new'))).not.toThrow();
});
