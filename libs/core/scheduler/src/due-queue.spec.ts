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
