import { discard } from './discard.ts';

describe('bytes that nobody needs any more', () => {
  it('are overwritten, and those of a large piece given back', () => {
    const large = Buffer.allocUnsafeSlow(64 * 1024).fill(1);
    discard(large);
    expect([large.length, large.buffer.byteLength]).toEqual([0, 0]);
  });

  it('leave what others have of the same memory', () => {
    const shared = Buffer.allocUnsafeSlow(64 * 1024).fill(1);
    const part = shared.subarray(0, 40_000);
    discard(part);
    expect([part.every((byte) => byte === 0), shared.length, shared.at(-1)]).toEqual([true, 64 * 1024, 1]);
  });
});
