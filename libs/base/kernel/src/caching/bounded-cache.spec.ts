import assert from 'node:assert/strict';
import { BoundedCache } from './bounded-cache.ts';

/** What the cache promises, in the plainest form: an array in the order of use. */
class Model {
  entries: { key: number; value: number }[] = [];

  readonly sizeMax: number;

  constructor(sizeMax: number) {
    this.sizeMax = sizeMax;
  }

  take(key: number): { key: number; value: number } | undefined {
    const found = this.entries.find((entry) => entry.key === key);
    if (found) this.entries = this.entries.filter((entry) => entry !== found);
    return found;
  }

  get(key: number): number | undefined {
    const found = this.take(key);
    if (found) this.entries.push(found);
    return found?.value;
  }

  set(key: number, value: number): void {
    this.take(key);
    if (value > this.sizeMax) return;
    this.entries.push({ key, value });
    while (this.size > this.sizeMax) this.entries.shift();
  }

  get size(): number {
    return this.entries.reduce((sum, { value }) => sum + value, 0);
  }
}

describe('a bounded cache', () => {
  it('drops what was used longest ago, whatever is done with it', () => {
    const cache = new BoundedCache<number, number>(30, (value) => value);
    const model = new Model(30);
    let seed = 7;
    const below = (max: number): number => {
      seed = (seed * 48_271) % 2_147_483_647;
      return seed % max;
    };
    for (let step = 0; step < 20_000; step++) {
      const key = below(12);
      const what = below(10);
      if (what < 5) assert.equal(cache.get(key), model.get(key));
      else if (what < 8) {
        const size = 1 + below(33);
        cache.set(key, size);
        model.set(key, size);
      } else if (what === 8) assert.equal(cache.delete(key), model.take(key) !== undefined);
      else if (below(40) === 0) {
        cache.clear();
        model.entries = [];
      }
      assert.deepEqual([cache.size, cache.calculatedSize], [model.entries.length, model.size]);
    }
  });

  it('counts entries where no size is said', () => {
    const cache = new BoundedCache<string, string>(2);
    for (const key of ['a', 'b', 'c']) cache.set(key, key);
    expect(['a', 'b', 'c'].map((key) => cache.get(key))).toEqual([undefined, 'b', 'c']);
  });

  it('measures a value again when it is set again', () => {
    const cache = new BoundedCache<string, { bytes: number }>(10, ({ bytes }) => bytes);
    const growing = { bytes: 1 };
    cache.set('other', { bytes: 5 });
    cache.set('growing', growing);
    growing.bytes = 6;
    cache.set('growing', growing);
    expect([...cache.keys()]).toEqual(['growing']);
  });

  it('counts an empty value as 1, and reports only the entries that it evicts', () => {
    const evicted: string[] = [];
    const cache = new BoundedCache<string, string>(
      2,
      (value) => value.length,
      (_, key) => evicted.push(key),
    );
    for (const key of ['a', 'b', 'c']) cache.set(key, '');
    cache.set('b', 'x');
    cache.delete('c');
    cache.clear();
    expect(evicted).toEqual(['a']);
  });
});
