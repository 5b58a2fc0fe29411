import { silentLog, systemClock } from '@coffer/kernel';
import { InmemBackend } from '@coffer/storage';
import { DueIndex, EMPTY } from './due-index.ts';
import { DueQueue } from './due-queue.ts';

it('handles what is due at once, also after the wall clock was set forward', async () => {
  let wallMs = 1_700_000_000_000;
  const timers = new Set<{ delayMs: number; run: () => void }>();
  const after = (delayMs: number, run: () => void) => {
    const timer = { delayMs, run };
    timers.add(timer);
    return () => void timers.delete(timer);
  };
  const runImmediateTimers = async () => {
    for (const timer of [...timers]) if (timer.delayMs === 0 && timers.delete(timer)) timer.run();
    await new Promise((resolve) => setImmediate(resolve));
  };
  const store = new InmemBackend();
  const index = new DueIndex('due/');
  const settled: string[] = [];
  const queue = new DueQueue({
    reader: store,
    clock: { ...systemClock, nowMs: () => wallMs, monotonicMs: () => 0, after },
    log: silentLog,
    index,
    settle: (name) => Promise.resolve(void settled.push(name)),
  });
  store.subscribe((batch) => queue.applied(batch));
  queue.start();
  await runImmediateTimers();
  expect([...timers].map(({ delayMs }) => delayMs)).toEqual([60_000]);

  wallMs += 3_600_000;
  await store.write({ epoch: 1, ops: [{ kind: 'put', key: index.key(wallMs, 'a'), value: EMPTY }] });
  await runImmediateTimers();
  expect(settled).toEqual(['a']);
});

it('handles a key again that is written anew while it is handled', async () => {
  const store = new InmemBackend();
  const index = new DueIndex('due/');
  const key = index.key(0, 'a');
  const put = () => store.write({ epoch: 1, ops: [{ kind: 'put', key, value: EMPTY }] });
  let runs = 0;
  const after = (delayMs: number, run: () => void) => {
    const timer = delayMs === 0 ? setImmediate(run) : undefined;
    return () => clearImmediate(timer);
  };
  const queue = new DueQueue({
    reader: store,
    clock: { ...systemClock, after },
    log: silentLog,
    index,
    settle: async () => {
      await store.write({ epoch: 1, ops: [{ kind: 'delete', key }] });
      if (++runs === 1) await put();
    },
  });
  store.subscribe((batch) => queue.applied(batch));
  await put();
  queue.start();
  for (let turn = 0; turn < 20; turn++) await new Promise((resolve) => setImmediate(resolve));
  queue.stop();
  expect(runs).toBe(2);
  expect(await store.get(key)).toBeUndefined();
});
