import { LRUCache } from 'lru-cache';

/** A `sizeOf` for caches that count entries and whose keys clients choose: a long key counts as several entries. */
export const byKeyLength =
  (usualLength: number) =>
  (_: unknown, key: string): number =>
    Math.ceil(key.length / usualLength);

/** An LRU cache with a bound on its total size. An entry that is larger than the bound is not kept. */
export class BoundedCache<K extends string | number, V extends NonNullable<unknown>> extends LRUCache<K, V> {
  /**
   * @param sizeMax the bound, a positive integer in the unit of `sizeOf`
   * @param sizeOf the size of an entry, which is rounded up to at least 1. By default, `sizeMax` counts entries
   * @param onEvict is called for each entry that is dropped to make room for another
   */
  constructor(sizeMax: number, sizeOf: (value: V, key: K) => number = () => 1, onEvict?: (value: V, key: K) => void) {
    // The library's option `max` would allocate room for all entries at once, and most caches stay almost empty.
    super({
      maxSize: sizeMax,
      sizeCalculation: (value, key) => Math.max(1, Math.ceil(sizeOf(value, key))),
      dispose: (value, key, reason) => {
        if (reason === 'evict') onEvict?.(value, key);
      },
    });
  }
}
