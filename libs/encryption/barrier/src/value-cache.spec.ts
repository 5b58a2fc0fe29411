import { ABSENT } from './cached-value.ts';
import { ValueCache } from './value-cache.ts';

it('caches the write of a value that was read, but not of a key that was only found missing', () => {
  const cache = new ValueCache(1 << 20, false);
  const [keys, value] = [['read', 'new'], Uint8Array.of(2)];
  cache.keep('read', { plaintext: Uint8Array.of(1) });
  cache.keep('new', ABSENT);
  const wanted = cache.beginWrite(keys.map((key) => ({ kind: 'put', key, value })));
  cache.applied({ index: 1, keys });
  cache.endWrite(wanted, 1);
  expect(keys.map((key) => cache.find(key))).toEqual([{ plaintext: value }, undefined]);
});
