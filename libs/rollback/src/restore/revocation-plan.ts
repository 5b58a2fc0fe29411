/* The withdrawals that a restore has to repeat. They are installed with the snapshot, so that no crash loses them. */
import { REPEAT_PLAN_END_KEY, REPEAT_PLAN_PREFIX, encodeJson } from '@coffer/core-records';
import type { LostObject } from '@coffer/sdk';
import type { StoredObject } from '../failback/stored-report.ts';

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
    const key = at + PAGE_SIZE < sorted.length ? REPEAT_PLAN_PREFIX + String(at).padStart(9, '0') : REPEAT_PLAN_END_KEY;
    yield [key, encodeJson(sorted.slice(at, at + PAGE_SIZE))];
  }
}
