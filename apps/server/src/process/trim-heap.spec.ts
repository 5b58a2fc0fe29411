import { silentLog } from '@coffer/kernel';
import { ManualClock } from '@coffer/testing';
import { keepTrimming } from './trim-heap.ts';

/** @returns the sizes at which it trimmed, of a process that has the given ones, one after the other */
async function trimmedAt(sizes: readonly number[], trim: () => Promise<void>): Promise<number[]> {
  const clock = new ManualClock();
  const trimmed: number[] = [];
  let bytes = 100;
  keepTrimming(clock, silentLog, { residentBytes: () => bytes, trim: () => (trimmed.push(bytes), trim()) });
  for (bytes of sizes) {
    await clock.advance(2000);
    await new Promise((resolve) => setImmediate(resolve));
  }
  return trimmed;
}

it('trims when the process has grown by a sixteenth, also by many small steps or after it shrank', async () => {
  expect(await trimmedAt([100, 103, 107, 108, 108, 80, 90], () => Promise.resolve())).toEqual([107, 90]);
});

it('tries once where the C library cannot trim', async () => {
  expect(await trimmedAt([200, 400], () => Promise.reject(new Error('no such function')))).toEqual([200]);
});
