/* The withdrawals that a restore has to repeat. They are installed with the snapshot, so that no crash loses them. */
import { FEATURE_FORMATS, encodeJson } from '@coffer/core-records';
import { badRequest } from '@coffer/sdk';
import { digestOf } from '../replication/lost-writes/stored-report.ts';
import type { StoredObject } from '../replication/lost-writes/stored-report.ts';
import type { ReplicationDeps } from '../replication/replication-deps.ts';
import { REPLACED_KEY } from '../replication/site-records.ts';
import { knownFormat } from './known-format.ts';
import type { ReceivedSnapshot } from './site-restore.ts';

/** It is replicated, so that a secondary which copies the state meanwhile waits too. */
export const PLAN_PREFIX = 'core/repeat-revocations/';
/** It sorts after the other pages, and exists until all are done. */
export const LAST_PAGE_KEY = `${PLAN_PREFIX}last`;
const PAGE_SIZE = 100;

export const cannotRepeat = (reason: string): Error =>
  badRequest(`repeat_revocations: ${reason}; nothing was changed. Restore without this option, and use the audit log`);

/**
 * What only the snapshot has was withdrawn since, provided that the present state has grown out of it.
 *
 * @throws RequestError otherwise
 */
export async function requireAncestor({ raft }: ReplicationDeps, { meta, pages }: ReceivedSnapshot): Promise<void> {
  if (meta.ClusterID !== raft.clusterId()) throw cannotRepeat('the snapshot was saved by another cluster');
  if (knownFormat(meta.Format) < FEATURE_FORMATS.replacedStateMark)
    throw cannotRepeat('the snapshot has a data format below 7');
  let mark: Uint8Array | undefined;
  for await (const page of pages()) mark ??= page.find(([key]) => key === REPLACED_KEY)?.[1];
  if (meta.Index > raft.appliedIndex() || digestOf(mark) !== digestOf(await raft.get(REPLACED_KEY)))
    throw cannotRepeat('a restore or replication has replaced the data since the snapshot was saved');
}

/** Disabled mounts and locks would block the other requests. What has no request may end with its mount. */
function stepOf({ change, type, repeat }: StoredObject): number {
  if (change === 'revoked') return 0;
  return repeat ? 2 + ['mount', 'namespace'].indexOf(type) : 4;
}

/** The plaintext records of a plan, whose keys sort in the order of the work. */
export function* planRecords(objects: readonly StoredObject[]): Generator<[string, Uint8Array]> {
  const sorted = objects.toSorted((a, b) => stepOf(a) - stepOf(b) || b.namespace.length - a.namespace.length);
  for (let at = 0; at < sorted.length; at += PAGE_SIZE) {
    const key = at + PAGE_SIZE < sorted.length ? PLAN_PREFIX + String(at).padStart(9, '0') : LAST_PAGE_KEY;
    yield [key, encodeJson(sorted.slice(at, at + PAGE_SIZE))];
  }
}
