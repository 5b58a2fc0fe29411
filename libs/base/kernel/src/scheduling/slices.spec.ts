import { jest } from '@jest/globals';
import { forEachSharing, ownTurn } from './slices.ts';

afterEach(async () => {
  jest.restoreAllMocks();
  await new Promise((resolve) => setImmediate(resolve));
});

describe('forEachSharing', () => {
  it('completes one stride at once, and yields between strides', async () => {
    let nowMs = performance.now();
    jest.spyOn(performance, 'now').mockImplementation(() => (nowMs += 10));
    const seen: number[] = [];
    expect(forEachSharing([1, 2], (item) => seen.push(item), 2)).toBeUndefined();
    const done = forEachSharing([3, 4, 5, 6, 7, 8], (item) => seen.push(item), 2);
    expect(seen).not.toContain(8);
    await done;
    expect(seen).toEqual([1, 2, 3, 4, 5, 6, 7, 8]);
  });
});

describe('ownTurn', () => {
  it('lets the loop run between large steps, and does not delay small ones', async () => {
    const order: string[] = [];
    const step = async (name: string) => {
      await ownTurn(20e6);
      order.push(name);
      setImmediate(() => order.push('loop'));
    };
    const steps = [step('first'), step('second')];
    expect(ownTurn(1000)).toBeUndefined();
    await Promise.all(steps);
    expect(order).toEqual(['first', 'loop', 'second']);
  });
});
