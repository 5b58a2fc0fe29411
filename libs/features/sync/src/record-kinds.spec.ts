import type { Comparison } from '@coffer/core-api';
import type { LostRecord } from '@coffer/sdk';
import { syncRecordKinds } from './record-kinds.ts';
import { SYNC_PREFIX, associations } from './records.ts';

it('names the copies of a lost association as the destination does', async () => {
  const name = 'aws-sm/prod/kv_1/app';
  const replaced = { getJson: () => ({ id: 'a', copies: [{ name: 'vault/kv_1/app' }] }) };
  const surviving = { getJson: () => undefined };
  const record = { key: SYNC_PREFIX + associations.key(name), name, change: 'created', replaced, surviving };
  const kind = syncRecordKinds[SYNC_PREFIX + associations.prefix];
  const object = await kind?.describe?.(record as unknown as LostRecord, {} as Comparison);
  expect(object).toMatchObject({ impact: 'external', details: { copies: ['vault/kv_1/app'] } });
});
