import { systemClock } from '@coffer/kernel';
import { loopLoad } from './loop-load.ts';

it('a thread is busy that has hardly waited since the last look, which is long enough ago', () => {
  let [nowMs, idleMs] = [0, 0];
  const isBusy = loopLoad({ ...systemClock, monotonicMs: () => nowMs }, () => idleMs);
  const after = (workedMs: number, waitedMs: number): boolean => {
    nowMs += workedMs + waitedMs;
    idleMs += waitedMs;
    return isBusy();
  };
  expect([after(300, 60_000), after(200, 0), after(100, 50), after(200, 100)]).toEqual([false, false, true, false]);
});

it('the time that this thread waits is known', async () => {
  const isBusy = loopLoad(systemClock);
  await new Promise((next) => setTimeout(next, 400));
  expect(isBusy()).toBe(false);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300);
  expect(isBusy()).toBe(true);
});
