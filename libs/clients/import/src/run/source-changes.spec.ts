import { keyOf } from './journal.ts';
import type { JournalRecord } from './journal.ts';
import { Plan } from './plan.ts';
import { changedParts } from './source-changes.ts';

describe('changedParts', () => {
  it('counts deletions and revocations, but not expiry', () => {
    const removed = Object.entries({
      deleted: {},
      revoked: { expires: '2031-01-01T00:00:00Z' },
      expired: { expires: '2029-01-01T00:00:00Z' },
      ofExpired: { expires: '2031-01-01T00:00:00Z', dependsOn: ['expired'] },
      notRemovable: { rejected: 'removal' },
    }).map(([id, more]): JournalRecord => ({ namespace: '', id, part: id, status: 'imported', digest: '', ...more }));
    const records = new Map(removed.map((record) => [keyOf(record), record]));
    const plan = new Plan();
    for (const key of records.keys()) plan.removals.add(key);
    expect(changedParts(plan, { records }, Date.parse('2030-01-01'))).toEqual(['deleted', 'revoked']);
  });
});
