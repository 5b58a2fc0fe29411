/* The last renewal of a lease or token, as a restore carries it from one state into another. */
import type { TokenEntry } from '@coffer/core-api';
import { leaseRecords, readLease } from '@coffer/core-leases';
import { tokenRecords } from '@coffer/core-parts';
import { EMPTY } from '@coffer/core-scheduler';
import type { ComparedView } from '@coffer/sdk';
import { readToken } from '../comparison/stored-tokens.ts';

const { dueKey, encodeLease, hasExpired, idKey, parseLease, tokenLeaseId } = leaseRecords;
const { encode, parseToken, tokenKey } = tokenRecords;

/** What a restore installs with the snapshot. */
export interface Additions {
  /** In plaintext. */
  readonly records: Map<string, Uint8Array>;
  /** What is not installed, whether it is the snapshot's record or this site's. */
  readonly obsoleteKeys: Set<string>;
}

/** When a lease or token expires. It holds no secret. */
export interface Renewal {
  /** The storage key of the lease. A token has a lease too. */
  readonly leaseKey: string;
  readonly expiresMs: number;
  readonly lastRenewedMs: number;
  readonly ttlSeconds: number;
  /** Set for a token, because a custom ID may have been given to another token. */
  readonly accessor?: string;
}

/** Returns undefined if the lease is missing or revoked. A revocation moves the expiry too, and is repeated as such. */
export async function readRenewal(state: ComparedView, leaseKey: string): Promise<Renewal | undefined> {
  const lease = await readLease(state, leaseKey, readToken);
  if (!lease || !hasExpired(lease)) return undefined;
  const { expiresMs, lastRenewedMs, ttlSeconds } = lease;
  const renewal = { leaseKey, expiresMs, lastRenewedMs, ttlSeconds };
  if (lease.secret) return renewal;
  const token = await state.getParsed(tokenKey(lease.saltedTokenId), parseToken);
  return token && !token.revoking ? { ...renewal, accessor: token.accessor } : undefined;
}

/** Returns the storage key of the lease that belongs to a stored token. */
export const leaseKeyOf = ({ namespace, path, saltedId }: TokenEntry): string =>
  idKey(namespace.id, tokenLeaseId(path, saltedId));

/** Returns the renewals that keep a lease alive: its own, and those of its token and that token's ancestors. */
export async function renewalsOfLease(state: ComparedView, leaseKey: string): Promise<readonly Renewal[]> {
  const lease = await state.getParsed(leaseKey, parseLease);
  const leaseKeys = new Set([leaseKey]);
  let saltedId = lease?.saltedTokenId;
  while (saltedId) {
    const token = await state.getParsed(tokenKey(saltedId), parseToken);
    const keyOfToken = token && leaseKeyOf(token);
    if (!keyOfToken || leaseKeys.has(keyOfToken)) break;
    leaseKeys.add(keyOfToken);
    saltedId = token.parent;
  }
  const renewals = await Promise.all([...leaseKeys].map((key) => readRenewal(state, key)));
  return renewals.filter((renewal) => renewal !== undefined);
}

/**
 * Gives a lease or token of the snapshot another expiry. Call it at most once for each.
 *
 * @param mayShorten whether the renewal is known to be newer than the snapshot. If not, only a later expiry counts
 */
export async function applyRenewal(
  restored: ComparedView,
  { leaseKey, expiresMs, lastRenewedMs, ttlSeconds, accessor }: Renewal,
  mayShorten: boolean,
  added: Additions,
): Promise<void> {
  const saved = await restored.getParsed(leaseKey, parseLease);
  const savedExpiresMs = (await readLease(restored, leaseKey, readToken))?.expiresMs ?? 0;
  if (!saved || !hasExpired(saved) || expiresMs === savedExpiresMs) return;
  if (expiresMs < savedExpiresMs && !mayShorten) return;
  const { id, namespace, saltedTokenId } = saved;
  if (!saved.secret) {
    const token = await restored.getParsed(tokenKey(saltedTokenId), parseToken);
    if (!token || token.accessor !== accessor) return;
    added.records.set(tokenKey(saltedTokenId), encode({ ...token, expiresMs, lastRenewedMs }));
  }
  added.records.set(leaseKey, encodeLease({ ...saved, expiresMs, dueMs: expiresMs, lastRenewedMs, ttlSeconds }));
  if (saved.dueMs !== expiresMs) added.obsoleteKeys.add(dueKey(saved.dueMs, namespace.id, id));
  if (expiresMs > 0) added.records.set(dueKey(expiresMs, namespace.id, id), EMPTY);
}
