import type { LookupAddress } from 'node:dns';
import { MountLookups } from './mount-lookups.ts';

const FOUND: readonly LookupAddress[] = [{ address: '10.0.0.1', family: 4 }];

it('a mount looks up some names at a time, each once, and others wait for a place', async () => {
  const asked = new Map<string, () => void>();
  const lookups = new MountLookups(async (host) => {
    await new Promise<void>((resolve) => asked.set(host, resolve));
    return FOUND;
  });
  const { signal } = new AbortController();
  const names = Array.from({ length: 33 }, (_, index) => `${String(index)}.test`);
  const found = [...names, ...names].map((name) => lookups.find(name, signal));
  expect([...asked.keys()]).toEqual(names.slice(0, 32));
  const late = new AbortController();
  const givenUp = lookups.find('late.test', late.signal);
  late.abort();
  await expect(givenUp).rejects.toMatchObject({ code: 'EAI_AGAIN' });
  asked.get('5.test')?.();
  expect(await found[5]).toBe(FOUND);
  await new Promise(setImmediate);
  expect([...asked.keys()]).toEqual(names);
  for (const answer of asked.values()) answer();
  expect(new Set(await Promise.all(found))).toEqual(new Set([FOUND]));
  // All places are free again.
  for (const name of names.slice(0, 32)) void lookups.find(`again.${name}`, signal);
  expect(asked.size).toBe(33 + 32);
});
