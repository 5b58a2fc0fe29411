import { Secret } from '@coffer/kernel';
import type { SiteRecord } from '@coffer/replication';
import { addOperationToken, deleteOperationToken, findOperationToken } from './operation-tokens.ts';

it('an operation token is stored as a hash, and is valid until it is deleted', async () => {
  let records = { site: { mode: 'secondary' } as SiteRecord };
  const update = (change: (before: typeof records) => typeof records) => void (records = change(records));
  const site = { context: { update } } as never;
  const valid = () => ['first', 'second', 'other'].filter((text) => findOperationToken(records.site, new Secret(text)));
  expect(valid()).toEqual([]);
  await addOperationToken(site, 'first');
  await addOperationToken(site, 'second');
  expect(valid()).toEqual(['first', 'second']);
  expect(JSON.stringify(records)).not.toContain('first');
  await deleteOperationToken(site, 'first');
  expect(valid()).toEqual(['second']);
});
