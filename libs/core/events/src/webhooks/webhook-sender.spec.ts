import { createServer } from 'node:http';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { jest } from '@jest/globals';
import { newSecret } from '@coffer/http-client';
import { encodeJson } from '@coffer/core-records';
import { silentLog, systemRandom } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import { ManualClock, TestStore, until } from '@coffer/testing';
import { LiveEvent } from '../live-event.ts';
import { missedEvent } from '../notice.ts';
import { DELIVERIES_MAX, DeliveryLog } from './delivery-log.ts';
import { WebhookQueue, WAITING_MAX, webhookOfKey } from './webhook-queue.ts';
import { WebhookSender } from './webhook-sender.ts';

const HOOK = { id: 'hook-1', namespace: ROOT_NAMESPACE };
const eventOf = (id: string): Uint8Array => encodeJson(missedEvent(id, 0, ROOT_NAMESPACE, 1));
const numbers = (length: number): string[] => Array.from({ length }, (_, at) => String(at));

describe('a webhook', () => {
  let receiver: Server;
  /** What comes in, by the ids of the messages, and what is answered. */
  let received: string[];
  let status: number;
  let heard: () => void;
  let senders: WebhookSender[];
  let store: TestStore;
  const clock = new ManualClock();

  beforeEach(async () => {
    [received, status, senders, store] = [[], 204, [], new TestStore()];
    receiver = createServer((request, response) => {
      received.push(String(request.headers['webhook-id']));
      request.resume();
      response.writeHead(status).end(() => heard());
    });
    // A reset connection would make the sender wait for the manual clock.
    receiver.keepAliveTimeout = 0;
    await new Promise<void>((resolve) => receiver.listen(0, '127.0.0.1', resolve));
  });
  afterEach(() => {
    for (const sender of senders) sender.stop();
    receiver.closeAllConnections();
    receiver.close();
  });

  /** A node that leads: it has read nothing yet. */
  function lead() {
    const queue = new WebhookQueue({ backend: store, transactor: store.transactor(), clock, random: systemRandom });
    const { port } = receiver.address() as AddressInfo;
    const webhook = {
      ...HOOK,
      name: 'a',
      url: `http://127.0.0.1:${String(port)}/`,
      wish: { types: ['*'], namespaces: [], filter: '' },
      secret: newSecret(systemRandom),
      caPem: '',
    };
    const liveEvent = (event: LiveEvent['record']) => new LiveEvent(event, 'vault://test', () => '');
    const deliveries = new DeliveryLog();
    const deps = {
      queue,
      deliveries,
      clock,
      log: silentLog,
      liveEvent,
      ownerPauseOf: () => Promise.resolve(undefined),
    };
    const sender = new WebhookSender(deps, webhook, ['127.0.0.1']);
    senders.push(sender);
    store.subscribe(({ keys }) => {
      for (const key of keys) if (webhookOfKey(key) === HOOK.id) queue.applied(HOOK.id, key);
      sender.wake();
    });
    return { queue, sender, deliveries };
  }
  const send = (queue: WebhookQueue, ...ids: readonly string[]): Promise<void> =>
    store.transactor().run(async (tx) => {
      for (const id of ids) await queue.add(tx, HOOK, eventOf(id));
    });
  /** Waits until the receiver was asked so often. */
  const asked = (times: number): Promise<void> =>
    new Promise((resolve) => {
      heard = () => received.length >= times && resolve();
      heard();
    });

  it('ends its delay when it is told to retry', async () => {
    const { queue, sender } = lead();
    status = 500;
    void sender.run();
    await Promise.all([asked(1), send(queue, 'a')]);
    await until(() => sender.state.attempts === 1);
    sender.retryNow();
    await asked(2);
    expect(received).toEqual(['a', 'a']);
  });

  it('gets each event in turn, again and again until it takes it', async () => {
    // The largest jitter takes a quarter off each pause.
    jest.spyOn(systemRandom, 'below').mockImplementation((bound) => bound - 1);
    const { queue, sender, deliveries } = lead();
    await send(queue, 'a', 'b');
    status = 500;
    void sender.run();
    await asked(1);
    for (const [times, pauseMs] of [
      [2, 1000],
      [3, 2000],
    ] as const) {
      while (sender.state.attempts < times - 1) await new Promise((resolve) => setImmediate(resolve));
      expect(sender.state).toMatchObject({ waiting: 2, fault: 'the receiver responded with status 500: expected 2xx' });
      await clock.advance(0.75 * pauseMs - 1);
      expect(received).toHaveLength(times - 1);
      if (times === 3) status = 204;
      await clock.advance(1);
      await asked(times);
    }
    await asked(4);
    expect(received).toEqual(['a', 'a', 'a', 'b']);
    while (sender.state.waiting > 0) await new Promise((resolve) => setImmediate(resolve));
    expect(sender.state).toMatchObject({ attempts: 0, fault: undefined, deliveredMs: clock.nowMs() });
    const failed = ['a', 'the receiver responded with status 500: expected 2xx'];
    expect(deliveries.of(HOOK.id).map(({ event, error }) => [event.id, error])).toEqual([
      ['b', undefined],
      ['a', undefined],
      failed,
      failed,
    ]);
  });

  it('gets what waits from the next active node', async () => {
    await send(lead().queue, 'c');
    await clock.advance(1);
    const { queue, sender } = lead();
    await send(queue, 'd');
    void sender.run();
    await asked(2);
    expect(received).toEqual(['c', 'd']);
  });

  it('hears how many events there was no room for, behind the others and from the next active node, too', async () => {
    const { queue: former } = lead();
    await send(former, ...numbers(WAITING_MAX + 2));
    await send(former, 'one more');
    const { queue } = lead();
    await queue.count(HOOK.id);
    expect([queue.waiting(HOOK.id), await queue.missed(HOOK.id)]).toEqual([WAITING_MAX, 3]);
    const all = await queue.oldest(HOOK.id, 2 * WAITING_MAX);
    expect(all.slice(WAITING_MAX - 1).map(({ event }) => event)).toMatchObject([
      { id: String(WAITING_MAX - 1) },
      { type: 'events/missed', metadata: { count: '3' } },
    ]);
    expect(await queue.ids()).toEqual([HOOK.id]);
    await queue.clear(HOOK.id);
    expect(await queue.ids()).toEqual([]);
  });

  it('loses no room to the events of a write that was refused', async () => {
    const { queue, sender } = lead();
    void sender.run();
    const refused = store.transactor().run(async (tx) => {
      for (const id of numbers(WAITING_MAX + 1)) await queue.add(tx, HOOK, eventOf(id));
      throw new Error('too large');
    });
    await expect(refused).rejects.toThrow('too large');
    expect([queue.waiting(HOOK.id), await queue.missed(HOOK.id)]).toEqual([0, 0]);
    await send(queue, 'later');
    await asked(1);
    expect(received).toEqual(['later']);
  });

  it('has what waits counted once for all pages', async () => {
    const { queue, sender, deliveries } = lead();
    const ids = numbers(201);
    await send(queue, ...ids);
    const listed = jest.spyOn(store, 'keys');
    void sender.run();
    await asked(ids.length);
    while (sender.state.waiting > 0) await new Promise((resolve) => setImmediate(resolve));
    expect(received).toEqual(ids);
    expect(listed.mock.calls.filter(([{ limit }]) => limit === undefined)).toHaveLength(1);
    expect(deliveries.of(HOOK.id).map(({ event }) => event.id)).toEqual(ids.slice(-DELIVERIES_MAX).reverse());
    listed.mockRestore();
  });
});
