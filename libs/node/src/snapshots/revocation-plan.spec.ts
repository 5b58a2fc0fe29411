import { parseFrozen } from '@coffer/core-records';
import { stateFormat } from '@coffer/snapshot';
import type { StoredObject } from '../replication/lost-writes/stored-report.ts';
import type { ReplicationDeps } from '../replication/replication-deps.ts';
import { LAST_PAGE_KEY, planRecords, requireAncestor } from './revocation-plan.ts';
import type { ReceivedSnapshot } from './site-restore.ts';

const object = (change: string, type: string, namespace = ''): StoredObject =>
  ({ change, type, namespace, repeat: { method: 'POST', path: 'a' } }) as StoredObject;

it('stores every withdrawal before those that would block it', () => {
  const ordered = [
    ...Array.from({ length: 5996 }, () => object('revoked', 'token')),
    object('deleted', 'user'),
    object('disabled', 'mount'),
    object('locked', 'namespace', 'team/'),
    object('locked', 'namespace'),
  ];
  const records = [...planRecords(ordered.toReversed())].sort(([a], [b]) => (a < b ? -1 : 1));
  expect(JSON.stringify(records.flatMap(([, page]) => parseFrozen(page)))).toBe(JSON.stringify(ordered));
  expect(records.at(-1)?.[0]).toBe(LAST_PAGE_KEY);
});

it.each([
  [{ ClusterID: 'other' }, 'another cluster'],
  [{ Format: stateFormat(6) }, 'data format'],
  [{ Index: 10 }, 'replaced the data'],
])('rejects a snapshot with %j', async (change, message) => {
  const deps = { raft: { clusterId: () => 'own', appliedIndex: () => 9, get: () => undefined } };
  const snapshot = { meta: { ClusterID: 'own', Format: stateFormat(7), Index: 1, ...change }, pages: () => [] };
  await expect(
    requireAncestor(deps as unknown as ReplicationDeps, snapshot as unknown as ReceivedSnapshot),
  ).rejects.toThrow(message);
});
