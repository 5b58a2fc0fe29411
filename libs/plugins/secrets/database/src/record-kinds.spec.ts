import type { LostRecord } from '@coffer/sdk';
import { records } from './record-kinds.ts';

const copy = (password: string, keptMs = 1) => ({ config: { details: { username: 'steward', password } }, keptMs });

function describeCopies(replaced: unknown, surviving: unknown) {
  const views = { replaced: { getJson: () => replaced }, surviving: { getJson: () => surviving } };
  const record = { key: 'former-config/old', name: 'old', change: 'changed', ...views } as unknown as LostRecord;
  return records['former-config/']?.describe?.(record, undefined);
}

it('reports the lost password of a deleted connection that leases still need', async () => {
  const object = await describeCopies([copy('rotated')], [copy('first')]);
  expect(object).toMatchObject({ name: 'old', impact: 'external', details: { username: 'steward' } });
  expect(JSON.stringify(object)).toContain('config/old');
});

it('reports no copy that was only added or removed', async () => {
  expect(await describeCopies([copy('second', 2), copy('first')], [copy('first')])).toBeUndefined();
  expect(await describeCopies(undefined, [copy('first')])).toBeUndefined();
  expect(await describeCopies([copy('first')], undefined)).toBeUndefined();
});
