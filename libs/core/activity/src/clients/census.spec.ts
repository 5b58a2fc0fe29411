import { encodeJson } from '@coffer/core-records';
import { systemClock } from '@coffer/kernel';
import type { KeyRange, ParsingBackend } from '@coffer/storage';
import { Census } from './census.ts';
import { CLIENTS } from './client-records.ts';

it.each([
  ['counts again after a stall', 1, 2],
  ['reuses a slow count of many clients', 1000, 1000],
])('%s', async (_, count, expected) => {
  const keys = Array.from({ length: count }, (_, at) => CLIENTS + String(at)).sort();
  const backend = {
    keys: ({ from, limit }: KeyRange) => Promise.resolve(keys.filter((key) => key >= from).slice(0, limit)),
    get: () => encodeJson({ kind: 'entity', namespaceId: 'root', months: [] }),
  };
  let nowMs = 0;
  const clock = { ...systemClock, monotonicMs: () => (nowMs += 200) };
  const census = new Census(backend as unknown as ParsingBackend, clock);
  await census.cohorts();
  keys.push(`${CLIENTS}new`);
  expect(await census.cohorts()).toMatchObject([{ clients: expected }]);
});
