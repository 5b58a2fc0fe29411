import { Server } from 'node:net';
import { jest } from '@jest/globals';
import { ManualClock } from '@coffer/testing';
import { InProcessServer } from './in-process-server.fixture.ts';

describe('clearing freed memory, which blocks the process,', () => {
  it.each([
    ['follows a seal', 'seal', 2],
    ['does not follow the close of the node', 'close', 0],
  ] as const)('%s', async (_, end, times) => {
    const clock = new ManualClock();
    const server = await InProcessServer.start({}, { clock, clearFreedMemory: undefined });
    await server.node.initializeForDevelopment('root');
    // Clearing starts with a loopback socket. Without one it stops before the garbage collection.
    const listen = jest.spyOn(Server.prototype, 'listen').mockImplementation(() => {
      throw new Error('no socket');
    });
    await (end === 'seal' ? server.node.seal() : server.close());
    await clock.advance(10_000);
    const clearings = listen.mock.calls.length;
    listen.mockRestore();
    if (end === 'seal') await server.close();
    expect(clearings).toBe(times);
  });
});
