import { Server } from 'node:net';
import { jest } from '@jest/globals';
import { InmemBackend } from '@coffer/storage';
import { ManualClock } from '@coffer/testing';
import { wholeNode } from './whole-node.fixture.ts';

describe('clearing freed memory, which blocks the process,', () => {
  it.each([
    ['follows a seal', 'seal', 2],
    ['does not follow the close of the node', 'close', 0],
  ] as const)('%s', async (_, end, times) => {
    const clock = new ManualClock();
    const { node, close } = await wholeNode(new InmemBackend(), 1 << 20, clock);
    // Clearing starts with a loopback socket. Without one it stops before the garbage collection.
    const listen = jest.spyOn(Server.prototype, 'listen').mockImplementation(() => {
      throw new Error('no socket');
    });
    await (end === 'seal' ? node.seal() : close());
    await clock.advance(10_000);
    const clearings = listen.mock.calls.length;
    listen.mockRestore();
    if (end === 'seal') await close();
    expect(clearings).toBe(times);
  });
});
