import { systemClock } from '@coffer/kernel';
import { StorageError } from '@coffer/storage';
import type { ParsingBackend } from '@coffer/storage';
import { ExpiredLeases } from './expired-leases.ts';
import { DUE_INDEX } from './records.ts';

async function countExpired(ids: readonly string[], isPaused: boolean): Promise<number> {
  const keys = ids.map((id) => DUE_INDEX.key(1000, `root/${id}`));
  const backend = {
    keys: ({ from }: { from: string }) => keys.filter((key) => key >= from),
    getParsed(key: string) {
      if (key.includes('damaged')) throw new StorageError('corrupt', 'a record is damaged');
      return { dueMs: 1000, secret: key.includes('secret') ? {} : undefined };
    },
  } as unknown as ParsingBackend;
  const expired = new ExpiredLeases(
    backend,
    systemClock,
    () => Promise.resolve(['all']),
    ({ secret }) => Promise.resolve(!secret || isPaused),
  );
  await expired.refresh();
  return expired.of('all');
}

it('counts the other expired leases if one is damaged', async () => {
  expect(await countExpired(['damaged', 'token'], false)).toBe(1);
});

it('frees the place of an expired secret only while its revocation is paused', async () => {
  expect([await countExpired(['secret'], true), await countExpired(['secret'], false)]).toEqual([1, 0]);
});
