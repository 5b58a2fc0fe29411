/* The withdrawals that a restore has to repeat. They are installed with the snapshot, so that no crash loses them. */
import { encodeJson } from '@coffer/core-records';
import type { LostObject } from '@coffer/sdk';
import type { StoredObject } from '../replication/lost-writes/stored-report.ts';

/** It is replicated, so that a secondary which copies the state meanwhile waits too. */
export const PLAN_PREFIX = 'core/repeat-revocations/';
/** It sorts after the other pages, and exists until all are done. */
export const LAST_PAGE_KEY = `${PLAN_PREFIX}last`;
const PAGE_SIZE = 100;

/**
 * Whether a change has ended a credential, or blocked an entity or a namespace. All other changes are data that a
 * restore rolls back, such as deleted users, roles, policies and mounts.
 */
export function isRevocation({ impact, change, type }: LostObject): boolean {
  if (impact !== 'access' || type === 'mount' || type === 'secret') return false;
  return ['revoked', 'disabled', 'locked', 'rotated'].includes(change);
}

/** Locks would block the other requests. */
function stepOf({ change }: StoredObject): number {
  if (change === 'revoked') return 0;
  return change === 'locked' ? 2 : 1;
}

/** The plaintext records of a plan, whose keys sort in the order of the work. */
export function* planRecords(objects: readonly StoredObject[]): Generator<[string, Uint8Array]> {
  const sorted = objects.toSorted((a, b) => stepOf(a) - stepOf(b) || b.namespace.length - a.namespace.length);
  for (let at = 0; at < sorted.length; at += PAGE_SIZE) {
    const key = at + PAGE_SIZE < sorted.length ? PLAN_PREFIX + String(at).padStart(9, '0') : LAST_PAGE_KEY;
    yield [key, encodeJson(sorted.slice(at, at + PAGE_SIZE))];
  }
}
