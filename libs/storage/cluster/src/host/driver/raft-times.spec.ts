import { ManualClock } from '@coffer/testing';
import { RaftTimes } from './raft-times.ts';

function watched() {
  const clock = new ManualClock();
  const told: string[] = [];
  const times = new RaftTimes(
    { took: (step, ms) => void told.push(`${step} ${String(ms)}`), became: (role) => void told.push(role) },
    clock,
  );
  /** Each takes so many milliseconds. */
  const sync = async (ms: number, ...indexes: number[]): Promise<void> => {
    const begunMs = clock.monotonicMs();
    await clock.advance(ms);
    times.synced(
      indexes.map((index) => ({ index })),
      begunMs,
      ms,
    );
  };
  const apply = async (ms: number, upTo: number): Promise<void> => {
    const knownMs = clock.monotonicMs();
    await clock.advance(ms);
    times.applied(upTo, knownMs);
  };
  return { clock, told, times, sync, apply };
}

it("counts the wait for a majority into a leader's commits, and not into its writes", async () => {
  const { clock, told, times, sync, apply } = watched();
  times.stands('leader');
  await sync(2, 1, 2);
  await sync(3, 3, 4);
  await sync(1);
  expect(told.splice(0)).toEqual(['leader', 'sync 2', 'dispatch 2', 'sync 3', 'dispatch 3', 'sync 1']);
  await clock.advance(100);
  await apply(5, 3);
  await apply(1, 4);
  expect(told).toEqual(['apply 5', 'commit 106', 'apply 1', 'commit 109']);
});

it('times no commits of a follower, nor of a lead that was lost, and tells each role once', async () => {
  const { told, times, sync, apply } = watched();
  times.stands('leader');
  await sync(2, 1);
  for (const role of ['follower', 'pre-candidate', 'learner', 'follower'] as const) times.stands(role);
  await sync(3, 1, 2);
  await apply(1, 2);
  expect(told).toEqual(['leader', 'sync 2', 'dispatch 2', 'follower', 'sync 3', 'apply 1']);
});
