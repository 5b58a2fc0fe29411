import type { AnsweredRequest } from '@coffer/core-pipeline';
import { systemClock } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { StallMonitor } from './stall-monitor.ts';

function setUp() {
  let nowMs = 0;
  let fire = (): void => undefined;
  const clock: Clock = {
    ...systemClock,
    monotonicMs: () => nowMs,
    every: (_, run) => {
      fire = run;
      return () => undefined;
    },
  };
  const seen = { delays: [] as number[], stalls: 0, log: [] as unknown[] };
  const monitor = new StallMonitor(
    clock,
    { count: () => void seen.stalls++, took: (...[, value]) => void seen.delays.push(value) },
    { warn: (_, fields) => void seen.log.push(fields) },
  );
  monitor.start();
  const block = (ms: number) => void (nowMs += ms);
  const sampleAfter = (ms: number) => {
    block(ms);
    fire();
  };
  const serve = (pattern: string, tookMs: number) => {
    const request = { id: 'r', operation: 'read', path: 'auth/token/lookup/hvs.secret' };
    monitor.served({ request, pattern, tookMs } as AnsweredRequest, 'auth/token/');
  };
  return { seen, block, sampleAfter, serve };
}

it('measures each delay, and counts and logs those of 500 ms or more', () => {
  const { seen, sampleAfter } = setUp();
  for (const ms of [100, 599, 700, 100]) sampleAfter(ms);
  expect(seen).toEqual({ delays: [0, 499, 600, 0], stalls: 1, log: [{ pauseMs: 600 }] });
});

it.each(['before', 'after'])('names a request that ends %s the timer fires, without its path', (order) => {
  const { seen, block, sampleAfter, serve } = setUp();
  (order === 'before' ? block : sampleAfter)(900);
  serve('lookup/:token', 850);
  sampleAfter(0);
  expect(seen.log).toEqual([{ pauseMs: 800 }, { route: 'read auth/token/lookup/:token', requestId: 'r' }]);
});

it('does not name a slow request that began after the stall', () => {
  const { seen, sampleAfter, serve } = setUp();
  for (const ms of [900, 300, 300]) sampleAfter(ms);
  serve('tidy', 600);
  expect(seen.log).toEqual([{ pauseMs: 800 }]);
});

it('names five routes for each stall, each once', () => {
  const { seen, sampleAfter, serve } = setUp();
  for (let stall = 0; stall < 2; stall++) {
    sampleAfter(900);
    for (const pattern of 'aabcdefg') serve(pattern, 900);
    const routes = ['a', 'b', 'c', 'd', 'e'].map((pattern) => ({ route: `read auth/token/${pattern}` }));
    expect(seen.log.splice(0)).toMatchObject([{ pauseMs: 800 }, ...routes]);
  }
});
