/* A restore does not roll back when a lease or a token expires: its holder relies on the last renewal. */
import { leaseRecords } from '@coffer/core-leases';
import { tokenRecords } from '@coffer/core-parts';
import { EMPTY } from '@coffer/core-scheduler';
import type { ComparedView, LostObject } from '@coffer/sdk';
import type { ComparedStates } from '../replication/lost-writes/compared-states.ts';
import { inTurns } from '../replication/lost-writes/in-turns.ts';

const { dueKey, encodeLease, hasExpired, leaseIdOfKey, parseLease } = leaseRecords;
const { encode, parseToken, tokenKey } = tokenRecords;

/** What a restore installs with the snapshot. */
export interface Additions {
  /** In plaintext. */
  readonly records: Map<string, Uint8Array>;
  /** What is not installed, whether it is the snapshot's record or this site's. */
  readonly obsoleteKeys: Set<string>;
}

async function keepExpiry(states: ComparedStates, key: string, isAncestor: boolean, added: Additions): Promise<void> {
  const { former: present, current: restored } = states.views('');
  const lease = await present.getParsed(key, parseLease);
  const saved = await restored.getParsed(key, parseLease);
  // A revocation moves the expiry too, and is repeated as such.
  if (!lease || !saved || !hasExpired(lease) || !hasExpired(saved)) return;
  const { id, namespace, saltedTokenId, expiresMs, lastRenewedMs, ttlSeconds } = lease;
  if (expiresMs === saved.expiresMs || (expiresMs < saved.expiresMs && !isAncestor)) return;
  if (!lease.secret) {
    const token = await present.getParsed(tokenKey(saltedTokenId), parseToken);
    const savedToken = await restored.getParsed(tokenKey(saltedTokenId), parseToken);
    // A custom ID may have been given to a new token.
    if (!savedToken || token?.accessor !== savedToken.accessor || token.revoking) return;
    added.records.set(tokenKey(saltedTokenId), encode({ ...savedToken, expiresMs, lastRenewedMs }));
  }
  added.records.set(key, encodeLease({ ...saved, expiresMs, dueMs: expiresMs, lastRenewedMs, ttlSeconds }));
  if (saved.dueMs !== expiresMs) added.obsoleteKeys.add(dueKey(saved.dueMs, namespace.id, id));
  if (expiresMs > 0) added.records.set(dueKey(expiresMs, namespace.id, id), EMPTY);
}

/**
 * Gives the snapshot's leases and tokens their present expiry.
 *
 * @param isAncestor whether the present state descends from the snapshot. If not, only a later expiry is kept
 * @returns whether all records could be read
 */
export async function keepExpiries(states: ComparedStates, isAncestor: boolean, added: Additions): Promise<boolean> {
  let isComplete = true;
  for await (const [key, { isInFormer, current }] of inTurns(states.differences)) {
    if (!isInFormer || !current || leaseIdOfKey(key) === undefined) continue;
    // One damaged record must not keep the revocations from being found.
    await keepExpiry(states, key, isAncestor, added).catch(() => (isComplete = false));
  }
  return isComplete;
}

/** Returns when an object expires after the restore: by itself, with its token, or with an ancestor of that. */
export async function expiryOf(
  object: LostObject,
  key: string,
  restored: ComparedView,
  { records }: Additions,
  countsAncestors: boolean,
): Promise<number> {
  const read = async <T>(at: string, parse: (bytes: Uint8Array) => T): Promise<T | undefined> => {
    const added = records.get(at);
    return added ? parse(added) : restored.getParsed(at, parse);
  };
  const lease = object.type === 'lease' ? await read(key, parseLease) : undefined;
  let expiresMs = (lease ?? object).expiresMs || Infinity;
  const seen = new Set(['']);
  for (let id = (lease ?? object).saltedTokenId ?? ''; !seen.has(id);) {
    seen.add(id);
    const token = await read(tokenKey(id), parseToken);
    expiresMs = Math.min(expiresMs, token?.expiresMs || Infinity);
    id = countsAncestors ? (token?.parent ?? '') : '';
  }
  return expiresMs;
}
