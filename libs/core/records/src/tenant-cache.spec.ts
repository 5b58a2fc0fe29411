import { TenantCache, tenantOf } from './tenant-cache.ts';

it('counts a namespace for its top-level namespace', () => {
  expect(['', 'a/', 'a/b/c/'].map((path) => tenantOf({ path }))).toEqual(['', 'a/', 'a/']);
});

it('evicts the oldest entry of the largest tenant', () => {
  const evicted: string[] = [];
  const cache = new TenantCache<string>(3, (value) => evicted.push(value));
  for (const name of ['a1', 'b1', 'b2', 'b1', 'b3', 'c1']) cache.set(name.charAt(0), name, name);
  expect([evicted, cache.get('a', 'a1'), cache.get('b', 'a1')]).toEqual([['b2', 'b1'], 'a1', undefined]);
  cache.clear();
  expect(evicted.slice(2).sort()).toEqual(['a1', 'b3', 'c1']);
});
