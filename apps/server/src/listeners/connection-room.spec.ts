import { connectionsWithin } from './connection-room.ts';

describe('the connections that a node takes', () => {
  it.each([
    [400, 200],
    [1024, 512],
    [4096, 2384],
    [1_048_576, 10_000],
    [Number.POSITIVE_INFINITY, 10_000],
  ])('are so many that %d descriptors also do for its storage and its mounts', (descriptors, connections) => {
    expect(connectionsWithin(descriptors)).toBe(connections);
  });
});
