import { silentLog, systemClock } from '@coffer/kernel';
import { InmemBackend, StorageError } from '@coffer/storage';
import { DueIndex, EMPTY } from './due-index.ts';
import { DueQueue } from './due-queue.ts';

const JUMP_MS = 86_400_000;

let elapsedMs = 0;
const timers = new Set<{ atMs: number; run: () => void }>();
const clock = {
  ...systemClock,
  nowMs: () => 1_700_000_000_000 + elapsedMs,
  monotonicMs: () => elapsedMs,
  after: (delayMs: number, run: () => void) => {
    const timer = { atMs: elapsedMs + delayMs, run };
    timers.add(timer);
    return () => void timers.delete(timer);
  },
};

async function advance(byMs: number): Promise<void> {
  for (let ms = 0; ms < byMs; ms += 100) {
    elapsedMs += 100;
    for (const timer of [...timers]) if (timer.atMs <= elapsedMs && timers.delete(timer)) timer.run();
    await new Promise((resolve) => setImmediate(resolve));
  }
}

it('during a hold, settles each entry once its own delay has passed since the jump, and retries', async () => {
  const step = { monotonicMs: clock.monotonicMs(), isBack: false };
  const trustedMs = (): number => clock.nowMs() - JUMP_MS;
  const store = new InmemBackend();
  const index = new DueIndex('due/');
  const put = (key: string) => store.write({ epoch: 1, ops: [{ kind: 'put', key, value: EMPTY }] });
  const left = async () => (await store.keys({ from: 'due/', to: 'due/~' })).map((key) => index.nameOf(key));
  // The names are the delays. The stored time may be minutes older than the last entries before an outage.
  await put(index.key(trustedMs() + 600_000, '10000'));
  await put(index.key(clock.nowMs() + 1000, String(JUMP_MS)));
  for (let ms = 0; ms < 200; ms++) await put(index.key(clock.nowMs() + 2000 + ms, '2000'));
  await put(index.key(trustedMs() + 500_000, 'damaged'));
  const warnings: string[] = [];
  let attempts = 0;
  const queue = new DueQueue({
    reader: store,
    clock: Object.assign(clock, {
      trust: { isHeld: () => true, trustedMs, confirmedMs: trustedMs, lastStep: () => step },
    }),
    log: { ...silentLog, warn: (text) => void warnings.push(text) },
    index,
    scheduledMsOf: (name, dueMs) => {
      if (name === 'damaged') throw new StorageError('corrupt', 'a record is damaged');
      return dueMs - Number(name);
    },
    settle: async (name, dueMs) => {
      if (attempts++ === 0) throw new Error('storage is unavailable');
      await store.write({ epoch: 1, ops: [{ kind: 'delete', key: index.key(dueMs, name) }] });
    },
  });
  store.subscribe((batch) => queue.applied(batch));
  queue.start();
  await advance(1900);
  expect(await left()).toHaveLength(203);
  await advance(8000);
  expect(await left()).toEqual(['damaged', '10000', String(JUMP_MS)]);
  await advance(1000);
  expect([await left(), attempts]).toEqual([['damaged', String(JUMP_MS)], 202]);
  expect(warnings).toHaveLength(1);
  queue.stop();
});

it.each([
  [50_000, false],
  [50_000, true],
  [2 * JUMP_MS, false],
])('keeps the entries of a leader that stepped %i ms later (back: %s)', async (laterMs, isBack) => {
  const step = { monotonicMs: clock.monotonicMs() - laterMs, isBack };
  const trustedMs = (): number => clock.nowMs() - (isBack ? 0 : JUMP_MS);
  const store = new InmemBackend();
  const index = new DueIndex('due/');
  const keys = [
    index.key(clock.nowMs() + (isBack ? JUMP_MS : -JUMP_MS) + 10_000, 'other-clock'),
    index.key(clock.nowMs() + 1000, 'same-clock'),
  ];
  await store.write({ epoch: 1, ops: keys.map((key) => ({ kind: 'put', key, value: EMPTY })) });
  const settled: string[] = [];
  const queue = new DueQueue({
    reader: store,
    clock: { ...clock, trust: { isHeld: () => !isBack, trustedMs, confirmedMs: trustedMs, lastStep: () => step } },
    log: silentLog,
    index,
    scheduledMsOf: (_name, dueMs) => dueMs - 10_000,
    settle: async (name, dueMs) => {
      settled.push(name);
      await store.write({ epoch: 1, ops: [{ kind: 'delete', key: index.key(dueMs, name) }] });
    },
  });
  queue.start();
  await advance(9000);
  expect(settled).toEqual(['same-clock']);
  await advance(2000);
  expect(settled).toEqual(['same-clock', 'other-clock']);
  queue.stop();
});

it('after a step back, times an entry by its real due time if its key is behind', async () => {
  const step = { monotonicMs: clock.monotonicMs(), isBack: true };
  const trustedMs = (): number => clock.nowMs();
  const store = new InmemBackend();
  const index = new DueIndex('due/');
  const staleMs = clock.nowMs() + JUMP_MS;
  const realMs = staleMs + 1000;
  await store.write({ epoch: 1, ops: [{ kind: 'put', key: index.key(staleMs, 'token'), value: EMPTY }] });
  const settled: number[] = [];
  const queue = new DueQueue({
    reader: store,
    clock: { ...clock, trust: { isHeld: () => false, trustedMs, confirmedMs: trustedMs, lastStep: () => step } },
    log: silentLog,
    index,
    scheduledMsOf: (_name, dueMs) => dueMs - (dueMs === realMs ? 5000 : 60_000),
    reschedule: async (name) => {
      const key = index.key(staleMs, name);
      if (!(await store.get(key))) return undefined;
      const moved = { kind: 'put', key: index.key(realMs, name), value: EMPTY } as const;
      await store.write({ epoch: 1, ops: [{ kind: 'delete', key }, moved] });
      return realMs;
    },
    settle: async (name, dueMs) => {
      settled.push(dueMs);
      await store.write({ epoch: 1, ops: [{ kind: 'delete', key: index.key(dueMs, name) }] });
    },
  });
  store.subscribe((batch) => queue.applied(batch));
  queue.start();
  await advance(4500);
  expect(settled).toEqual([]);
  await advance(1000);
  expect(settled).toEqual([realMs]);
  queue.stop();
});
