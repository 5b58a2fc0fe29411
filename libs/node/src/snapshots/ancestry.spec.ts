import { stateFormat } from '@coffer/snapshot';
import type { ReplicationDeps } from '../replication/replication-deps.ts';
import { ancestryOf } from './ancestry.ts';
import type { ReceivedSnapshot } from './site-restore.ts';

it.each([
  [{}, undefined],
  [{ ClusterID: 'other' }, expect.stringContaining('not known to descend')],
  [{ Format: stateFormat(6) }, expect.stringContaining('data format')],
  [{ Index: 10 }, expect.stringContaining('not known to descend')],
])('judges whether a snapshot with %j is an ancestor', async (change, doubt) => {
  const raft = { clusterId: () => 'own', appliedIndex: () => 9, get: () => undefined };
  const deps = { raft, barrier: { get: () => undefined } } as unknown as ReplicationDeps;
  const snapshot = { meta: { ClusterID: 'own', Format: stateFormat(7), Index: 1, ...change }, pages: () => [] };
  expect((await ancestryOf(deps, snapshot as unknown as ReceivedSnapshot)).doubt).toEqual(doubt);
});

it.each([
  [{ Index: 1 }, true, 'present'],
  [{ Index: 10 }, true, undefined],
  [{ Index: 1 }, false, undefined],
])('keeps credentials over an old snapshot with %j only if it is an earlier own one', async (at, isOwn, newer) => {
  const raft = { clusterId: () => 'own', appliedIndex: () => 9, get: () => undefined };
  const deps = { raft, barrier: { get: () => undefined } } as unknown as ReplicationDeps;
  const snapshot = { meta: { ClusterID: 'own', Format: stateFormat(6), ...at }, isOwn };
  expect((await ancestryOf(deps, snapshot as unknown as ReceivedSnapshot)).newer).toBe(newer);
});
