/* A restore does not roll back when a token expires, gives it no uses back, and makes no orphan a child again. */
import { EMPTY } from '@coffer/core-scheduler';
import { keepWithdrawal } from '@coffer/sdk';
import type { DifferingRecord } from '@coffer/sdk';
import { childKey, createdBy, encode, parseToken } from './records.ts';
import type { SourceRecord } from './withdrawals/withdrawal-records.ts';

/** Unless the replaced state descends from the snapshot, only a later expiry is kept. */
export async function keepTokenState({ key, replaced, surviving, isDescendant }: DifferingRecord): Promise<void> {
  const token = await replaced.getParsed(key, parseToken);
  const saved = token && (await surviving.getParsed(key, parseToken));
  // A custom ID may have been given to a new token. The end of a token is repeated as a revocation.
  if (token?.accessor !== saved?.accessor || !token || !saved || token.revoking || token.numUses < 0) return;
  const { saltedId, expiresMs, lastRenewedMs, numUses, parent, creator } = token;
  if (!isDescendant) {
    if (expiresMs > saved.expiresMs) surviving.put(key, encode({ ...saved, expiresMs, lastRenewedMs }));
    return;
  }
  surviving.put(key, encode({ ...saved, expiresMs, lastRenewedMs, numUses, parent, ...(creator && { creator }) }));
  if (parent === saved.parent) return;
  surviving.delete(childKey(saved.parent, saltedId));
  if (creator) surviving.put(createdBy(creator) + saltedId, EMPTY);
}

/** No request could repeat the deletion of a source: it would also end the tokens that were issued since. */
export async function keepEndedSource(record: DifferingRecord): Promise<void> {
  const replaced = await record.replaced.getJson<SourceRecord>(record.key);
  const surviving = await record.surviving.getJson<SourceRecord>(record.key);
  if (replaced?.generation !== undefined && replaced.generation !== surviving?.generation) await keepWithdrawal(record);
}
