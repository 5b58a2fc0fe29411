import { EMPTY } from '@coffer/core-scheduler';
import type { TokenLease } from '@coffer/core-api';
import type { Transaction } from '@coffer/storage';
import {
  TOKEN_LEASE_ROWS,
  awaitedKeys,
  batchTokenKeys,
  dueKey,
  encodeLease,
  failingOf,
  holderKeys,
  idKey,
  irrevocableKey,
  tokenKey,
  tokenLeaseId,
} from './records.ts';
import type { StoredLease } from './records.ts';
import { hasUnconfirmed } from './unconfirmed-revocations.ts';

/**
 * Writes a lease and its indexes.
 *
 * @param before what was stored of it; what has not changed since is not written again
 */
export function putLease(tx: Pick<Transaction, 'put' | 'delete'>, lease: StoredLease, before?: StoredLease): void {
  const { id, namespace, dueMs } = lease;
  if (before && before.dueMs !== dueMs && before.dueMs > 0) tx.delete(dueKey(before.dueMs, namespace.id, id));
  if (before?.irrevocable && !lease.irrevocable) tx.delete(irrevocableKey(namespace.id, id));
  tx.put(idKey(namespace.id, id), encodeLease(lease));
  if (dueMs > 0) tx.put(dueKey(dueMs, namespace.id, id), EMPTY);
  // A lease never changes its token.
  if (!before && lease.secret && lease.saltedTokenId !== '')
    tx.put(tokenKey(lease.saltedTokenId, namespace.id, id), EMPTY);
  if (!before) for (const key of batchTokenKeys(lease)) tx.put(key, EMPTY);
  if (lease.holderIds !== before?.holderIds) {
    if (before) for (const key of holderKeys(before)) tx.delete(key);
    for (const key of holderKeys(lease)) tx.put(key, EMPTY);
  }
  if (lease.awaitedBy !== before?.awaitedBy) for (const key of awaitedKeys(lease)) tx.put(key, EMPTY);
  if (lease.irrevocable && !before?.irrevocable) tx.put(irrevocableKey(namespace.id, id), EMPTY);
}

/** Writes the lease of a new token, and when it is due. @returns its id */
export function putToken(tx: Transaction, lease: TokenLease): string {
  const { namespace, expiresMs } = lease;
  const id = tokenLeaseId(lease.path, lease.saltedTokenId);
  tx.put(idKey(namespace.id, id), TOKEN_LEASE_ROWS.encode(lease));
  if (expiresMs > 0) tx.put(dueKey(expiresMs, namespace.id, id), EMPTY);
  return id;
}

/** Lists a lease that is being written with a `revokeError`. */
export function indexFailure(tx: Pick<Transaction, 'put'>, { secret, namespace, id }: StoredLease): void {
  if (secret) tx.put(failingOf(namespace.id) + id, EMPTY);
}

/** Deletes a lease and its indexes. Quotas that count it are told by the caller. */
export function deleteLease(tx: Transaction, lease: StoredLease): void {
  const { id, namespace } = lease;
  tx.delete(idKey(namespace.id, id));
  if (lease.dueMs > 0) tx.delete(dueKey(lease.dueMs, namespace.id, id));
  if (lease.secret && lease.saltedTokenId !== '') tx.delete(tokenKey(lease.saltedTokenId, namespace.id, id));
  for (const key of batchTokenKeys(lease)) tx.delete(key);
  for (const key of holderKeys(lease)) tx.delete(key);
  for (const key of awaitedKeys(lease)) tx.delete(key);
  if (lease.revokeError !== undefined) tx.delete(failingOf(namespace.id) + id);
  if (lease.irrevocable) tx.delete(irrevocableKey(namespace.id, id));
}

/** As `deleteLease`. If its end is unconfirmed, the token revocations that have waited for it still find its name. */
export async function deleteEndedLease(tx: Transaction, lease: StoredLease): Promise<void> {
  deleteLease(tx, lease);
  if (!lease.awaitedBy || !(await hasUnconfirmed(tx, { namespaceId: lease.namespace.id, id: lease.id }))) return;
  for (const key of awaitedKeys(lease)) tx.put(key, EMPTY);
}
