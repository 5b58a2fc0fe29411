import { systemClock } from '@coffer/kernel';
import { RequestBatches } from './request-batches.ts';

const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** RequestBatches whose members take the time that they are told, after a promise, as most handlers do. */
function timedBatches() {
  let nowMs = 0;
  const batches = new RequestBatches({ ...systemClock, monotonicMs: () => nowMs });
  /** @returns how many of them each turn began */
  return async (count: number, eachMs: number): Promise<number[]> => {
    let begun = 0;
    for (let member = 0; member < count; member++)
      batches.join('a', () => {
        begun++;
        void Promise.resolve().then(() => (nowMs += eachMs));
      });
    const sizes: number[] = [];
    while (begun < count) {
      const before = begun;
      await nextTurn();
      sizes.push(begun - before);
    }
    return sizes;
  };
}

describe('batches', () => {
  it('begin together what came in one turn, and clients take turns', async () => {
    const batches = new RequestBatches();
    const begun: string[] = [];
    for (const name of ['a1', 'a2', 'b1']) batches.join(name.charAt(0), () => void begun.push(name));
    expect(begun).toEqual([]);
    await nextTurn();
    expect(begun).toEqual(['a1', 'b1', 'a2']);
  });

  it('leave the loop to others after 32 members', async () => {
    expect(await timedBatches()(70, 0)).toEqual([32, 32, 6]);
  });

  it('shrink at once when members are dear, and grow slowly when they are cheap again', async () => {
    const sizesOf = timedBatches();
    expect(await sizesOf(40, 2)).toEqual([32, 4, 4]);
    expect(await sizesOf(2, 100)).toEqual([2]);
    expect(await sizesOf(3, 100)).toEqual([1, 1, 1]);
    const cheap = await sizesOf(500, 0);
    expect(cheap.slice(0, 5)).toEqual([1, 1, 1, 1, 1]);
    expect(cheap).toContain(32);
  });
});
