import { setImmediate as nextIteration } from 'node:timers/promises';
import { systemClock } from '@coffer/kernel';
import { AcceptBacklog } from './accept-backlog.ts';

/** Each iteration accepts a connection. */
async function accept(iterations: number, iterationMs: number, stallMs = 0) {
  let nowMs = 0;
  const backlog = new AcceptBacklog({ ...systemClock, monotonicMs: () => nowMs });
  const draining: boolean[] = [];
  while (draining.length < iterations) {
    backlog.connectionAccepted();
    nowMs += iterationMs + (draining.length === 0 ? stallMs : 0);
    await nextIteration();
    draining.push(backlog.isDraining);
  }
  return { backlog, draining };
}

describe('the accept backlog', () => {
  it('pauses other work for a bounded time while iterations are slow', async () => {
    expect((await accept(7, 50)).draining).toEqual([false, true, true, true, true, false, true]);
  });

  it('ends the pause once it is empty', async () => {
    const { backlog, draining } = await accept(2, 50);
    await nextIteration();
    expect([draining.at(-1), backlog.isDraining, backlog.isAccepting]).toEqual([true, false, false]);
  });

  it('pauses nothing for a flood of connections that are accepted quickly, despite one stall', async () => {
    expect((await accept(300, 1, 500)).draining).not.toContain(true);
  });
});
