import { blockCacheBytes } from './open-level.ts';

const MIB = 1 << 20;

describe('the block cache', () => {
  it.each([
    [512, 8],
    [4096, 16],
    [65_536, 64],
    [Infinity, 64],
  ])('of a machine with %d MiB has %d', (memory, cache) => {
    expect(blockCacheBytes(memory * MIB)).toBe(cache * MIB);
  });
});
