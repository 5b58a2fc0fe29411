import { setImmediate } from 'node:timers/promises';
import { Semaphore } from './semaphore.ts';
import type { AcquireOptions, SemaphoreOptions } from './semaphore.ts';

const from = (remoteAddress: string, signal = new AbortController().signal) => ({
  connection: { remoteAddress },
  signal,
});

function setUp(options: Partial<SemaphoreOptions> = {}) {
  const timers = new Map<() => void, number>();
  const after = (delayMs: number, run: () => void) => (timers.set(run, delayMs), () => void timers.delete(run));
  const semaphore = new Semaphore({ clock: { after }, error: (failure) => new Error(failure), ...options });
  const events: string[] = [];
  const run = (name: string, caller?: ReturnType<typeof from>, more?: AcquireOptions) =>
    semaphore
      .run(caller, () => Promise.resolve(events.push(name)), more)
      .catch((error: Error) => events.push(`${name} ${error.message}`));
  return { semaphore, timers, events, run };
}

it('serves networks round-robin, and rejects from the one with the most waiters', async () => {
  const { semaphore, events, run } = setUp({ lengthMax: 3 });
  const release = await semaphore.acquire(undefined);
  const all = [...['a1', 'a2', 'a3'].map((name) => run(name, from('10.0.0.1'))), run('b', from('10.0.0.2'))];
  await setImmediate();
  release();
  await Promise.all([...all, run('newcomer')]);
  expect(events).toEqual(['a3 full', 'a1', 'b', 'a2', 'newcomer']);
});

it('ends a wait at its timeout or signal, and leaks no permit or timer', async () => {
  const { semaphore, timers, events, run } = setUp({ waitMsMax: 1000 });
  await run('early', from('::1', AbortSignal.abort()));
  const release = await semaphore.acquire(undefined);
  const controller = new AbortController();
  const failing = [run('a', from('::1', controller.signal)), run('b', from('::1'), { waitMsMax: 5 })];
  const background = run('background');
  expect([...timers.values()]).toEqual([1000, 5]);
  controller.abort();
  for (const fire of timers.keys()) fire();
  await Promise.all(failing);
  release();
  await background;
  expect([events, timers.size]).toEqual([['early aborted', 'a aborted', 'b timeout', 'background'], 0]);
});

it('counts permits by key, follows a varying limit, and ignores a second release', async () => {
  const { semaphore, events, run } = setUp();
  let permits = 2;
  const a = { key: 'a', permits: () => permits };
  const [first, second] = [await semaphore.acquire(undefined, a), await semaphore.acquire(undefined, a)];
  const waiting = run('a', undefined, a);
  permits = 1;
  first();
  first();
  await run('b', undefined, { key: 'b' });
  expect(events).toEqual(['b']);
  second();
  await waiting;
  expect(events).toEqual(['b', 'a']);
});

it('releases the permit of work that fails', async () => {
  const { semaphore } = setUp();
  await expect(semaphore.run(undefined, () => Promise.reject(new Error('failed')))).rejects.toThrow('failed');
  expect(await semaphore.run(undefined, () => Promise.resolve(1))).toBe(1);
});
