import { setImmediate as nextIteration } from 'node:timers/promises';
import { systemClock } from '@coffer/kernel';
import { AcceptBacklog } from './accept-backlog.ts';

/** Each iteration accepts a connection. */
async function accept(iterations: number, iterationMs: number) {
  let nowMs = 0;
  const backlog = new AcceptBacklog({ ...systemClock, monotonicMs: () => nowMs });
  const draining: boolean[] = [];
  while (draining.length < iterations) {
    backlog.connectionAccepted();
    nowMs += iterationMs;
    await nextIteration();
    draining.push(backlog.isDraining);
  }
  return { backlog, draining };
}

describe('the accept backlog', () => {
  it('pauses other work for a bounded time while iterations are slow', async () => {
    expect((await accept(9, 40)).draining).toEqual([false, true, true, true, true, true, false, false, true]);
  });

  it('ends the pause once it is empty', async () => {
    const { backlog, draining } = await accept(2, 40);
    await nextIteration();
    expect([draining.at(-1), backlog.isDraining, backlog.isAccepting]).toEqual([true, false, false]);
  });

  it('pauses nothing for a flood of connections that are accepted quickly', async () => {
    expect((await accept(300, 1)).draining).not.toContain(true);
  });
});
