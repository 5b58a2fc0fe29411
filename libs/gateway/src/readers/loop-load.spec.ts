import { loopLoad } from './loop-load.ts';

it('a thread is busy that has hardly waited since the last look, which is long enough ago', () => {
  const sums = { idle: 0, active: 0, utilization: 0 };
  const isBusy = loopLoad(() => ({ ...sums }));
  const after = (workedMs: number, waitedMs: number): boolean => {
    sums.active += workedMs;
    sums.idle += waitedMs;
    return isBusy();
  };
  expect([after(300, 60_000), after(200, 0), after(100, 50), after(200, 100)]).toEqual([false, false, true, false]);
});

it('the time that this thread waits is known', async () => {
  const isBusy = loopLoad();
  await new Promise((next) => setTimeout(next, 400));
  expect(isBusy()).toBe(false);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300);
  expect(isBusy()).toBe(true);
});
