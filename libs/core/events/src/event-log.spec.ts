import { encodeJson } from '@coffer/core-records';
import { silentLog } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import { TestStore } from '@coffer/testing';
import { EventLog } from './event-log.ts';
import { missedEvent } from './notice.ts';

/** A log on a store, and what a node that follows it hears. */
function follow() {
  const store = new TestStore();
  const told: string[] = [];
  let hold: Promise<void> | undefined;
  const log = new EventLog({
    backend: store,
    random: { bytes: () => new Uint8Array(2) },
    log: silentLog,
    heard: ({ id }, index) => {
      told.push(`${id} at ${String(index)}`);
      return hold;
    },
    missed: (count) => void told.push(`missed ${String(count)}`),
  });
  store.subscribe((batch) => log.applied(batch));
  const write = (...ids: readonly string[]): Promise<void> =>
    store.transactor().run((tx) => {
      for (const id of ids) log.write(tx, encodeJson(missedEvent(id, 0, ROOT_NAMESPACE, 1)));
    });
  return { told, write, store, holdUntil: (until: Promise<void>) => (hold = until) };
}

const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe('the log of events', () => {
  it('tells them in their order, with the index of their batch', async () => {
    const { told, write, store } = follow();
    await write('a', 'b');
    await write('c');
    await settled();
    const last = store.appliedIndex();
    expect(told).toEqual([`a at ${String(last - 1)}`, `b at ${String(last - 1)}`, `c at ${String(last)}`]);
  });

  it('tells a node that is late how many were written over', async () => {
    const { told, write, holdUntil } = follow();
    const { promise, resolve } = Promise.withResolvers<void>();
    holdUntil(promise);
    await write('first');
    await write(...Array.from({ length: 4096 }, (_, at) => String(at)));
    await write('over', 'over');
    resolve();
    await settled();
    await settled();
    expect(told.filter((text) => !/^\d/.test(text))).toEqual([
      expect.stringMatching('^first at'),
      'missed 2',
      expect.stringMatching('^over at'),
      expect.stringMatching('^over at'),
    ]);
  });
});
