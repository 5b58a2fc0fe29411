import { FairQueue } from './fair-queue.ts';

const drain = <T>(queue: FairQueue<T>): T[] => {
  const found: T[] = [];
  for (let next = queue.shift(); next !== undefined; next = queue.shift()) found.push(next);
  return found;
};

describe('FairQueue', () => {
  it('takes one item of each client in turn, and those of one in their order', () => {
    const queue = new FairQueue<string>(10);
    for (const item of ['a1', 'a2', 'a3', 'b1', 'c1', 'c2']) queue.push(item.slice(0, 1), item);
    expect(drain(queue)).toEqual(['a1', 'b1', 'c1', 'a2', 'c2', 'a3']);
    expect(queue.length).toBe(0);
  });

  it('passes over what does not fit, which keeps its place', () => {
    const queue = new FairQueue<string>(10);
    for (const item of ['a1', 'a2', 'b1', 'b2']) queue.push(item.slice(0, 1), item);
    expect(queue.shift((item) => item.endsWith('2'))).toBe('a2');
    expect(queue.shift((item) => item.endsWith('3'))).toBeUndefined();
    expect(drain(queue)).toEqual(['b1', 'a1', 'b2']);
  });

  it('pushes out the newest of the client that has the most', () => {
    const queue = new FairQueue<string>(3);
    for (const item of ['a1', 'a2', 'a3']) expect(queue.push('a', item)).toBeUndefined();
    expect(queue.push('b', 'b1')).toBe('a3');
    expect(queue.push('a', 'a4')).toBe('a4');
    expect(drain(queue)).toEqual(['a1', 'b1', 'a2']);
  });

  it('forgets what need not wait any more', () => {
    const queue = new FairQueue<string>(3);
    for (const item of ['a1', 'a2']) queue.push('a', item);
    queue.remove('a', 'a1');
    queue.remove('a', 'a1');
    queue.remove('b', 'a2');
    expect(queue.length).toBe(1);
    expect(drain(queue)).toEqual(['a2']);
  });
});
