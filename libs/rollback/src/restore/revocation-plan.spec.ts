import { REPEAT_PLAN_END_KEY, parseFrozen } from '@coffer/core-records';
import type { StoredObject } from '../failback/stored-report.ts';
import { planRecords } from './revocation-plan.ts';

const object = (change: string, type: string, namespace = ''): StoredObject =>
  ({ change, type, namespace, repeat: { method: 'POST', path: 'a' } }) as StoredObject;

it('stores every withdrawal before those that would block it', () => {
  const ordered = [
    ...Array.from({ length: 5997 }, () => object('revoked', 'token')),
    object('disabled', 'entity'),
    object('locked', 'namespace', 'team/'),
    object('locked', 'namespace'),
  ];
  const records = [...planRecords(ordered.toReversed())].sort(([a], [b]) => (a < b ? -1 : 1));
  expect(JSON.stringify(records.flatMap(([, page]) => parseFrozen(page)))).toBe(JSON.stringify(ordered));
  expect(records.at(-1)?.[0]).toBe(REPEAT_PLAN_END_KEY);
});
