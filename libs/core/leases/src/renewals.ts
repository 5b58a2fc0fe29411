/* A restore does not roll back when a lease expires: its holder relies on the last renewal. */
import type { TokenReader } from '@coffer/core-api';
import type { ReadableView, StorageView } from '@coffer/sdk';
import { putLease } from './lease-writer.ts';
import { readLease } from './read-lease.ts';
import { hasExpired, parseLease } from './records.ts';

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
export async function readRenewal(
  state: Pick<ReadableView, 'getParsed'>,
  leaseKey: string,
  readToken: TokenReader,
): Promise<Renewal | undefined> {
  const lease = await readLease(state, leaseKey, readToken);
  if (!lease || !hasExpired(lease)) return undefined;
  const { expiresMs, lastRenewedMs, ttlSeconds } = lease;
  const renewal = { leaseKey, expiresMs, lastRenewedMs, ttlSeconds };
  if (lease.secret) return renewal;
  const token = await readToken(state, lease.saltedTokenId);
  return token && !token.revoking ? { ...renewal, accessor: token.accessor } : undefined;
}

/**
 * Gives a lease of the snapshot another expiry. The record of a token is left to the caller.
 *
 * @param mayShorten whether the renewal is known to be newer than the snapshot. If not, only a later expiry counts
 * @returns whether the lease has changed
 */
export async function applyRenewal(
  surviving: StorageView,
  { leaseKey, expiresMs, lastRenewedMs, ttlSeconds, accessor }: Renewal,
  mayShorten: boolean,
  readToken: TokenReader,
): Promise<boolean> {
  const saved = await surviving.getParsed(leaseKey, parseLease);
  const savedExpiresMs = (await readLease(surviving, leaseKey, readToken))?.expiresMs ?? 0;
  if (!saved || !hasExpired(saved) || expiresMs === savedExpiresMs) return false;
  if (expiresMs < savedExpiresMs && !mayShorten) return false;
  if (!saved.secret && (await readToken(surviving, saved.saltedTokenId))?.accessor !== accessor) return false;
  putLease(surviving, { ...saved, expiresMs, dueMs: expiresMs, lastRenewedMs, ttlSeconds }, saved);
  return true;
}
