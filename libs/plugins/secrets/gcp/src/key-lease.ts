import { isKeyDisabled, keyEndMs } from '@coffer/schedule/google';
import { badRequest, defineSecretType } from '@coffer/sdk';
import { nounOf, requireAccount } from './account.ts';
import type { Kind } from './account.ts';
import { configOf } from './config.ts';
import type { Config } from './config.ts';
import type { Gcp } from './gcp.ts';
import { readKey } from './lookups.ts';
import { refuseOwnAccount } from './own-account.ts';
import { deleteObject } from './service-accounts.ts';

/** A lease ends so long before its key: clocks differ, and the lease begins after the key was created. */
const EXPIRY_MARGIN_MS = 60_000;

export interface KeyLease {
  readonly kind: Kind;
  readonly name: string;
  readonly bindingsHash: string;
  readonly keyName: string;
  readonly createdMs: number;
  /** The key's expiry, for a renewal while Google does not know the key yet. */
  readonly endMs?: number | undefined;
}

/**
 * The maximum TTL of a key's lease, counted from its issue; 0 for the mount's.
 *
 * @param endMs undefined if the key never expires
 */
export function maxLeaseSeconds({ maxTtlSeconds }: Config, endMs: number | undefined, issuedMs: number): number {
  if (endMs === undefined) return maxTtlSeconds;
  const validSeconds = Math.max(1, Math.floor((endMs - EXPIRY_MARGIN_MS - issuedMs) / 1000));
  return Math.min(validSeconds, maxTtlSeconds || validSeconds);
}

export const keySecret = defineSecretType('service_account_key', {
  namedBy: ['keyName'],
  async renew(gcp: Gcp, lease: KeyLease, { view, request: { signal }, incrementSeconds, issuedMs, nowMs }) {
    const { kind, name, keyName } = lease;
    const { email, bindingsHash } = await requireAccount(view, kind, name);
    if (bindingsHash !== lease.bindingsHash || !keyName.includes(`/${email}/`))
      throw badRequest(`the bindings or the service account of ${nounOf(kind)} "${name}" changed; request a new key`);
    await refuseOwnAccount(gcp, kind, email, signal);
    const key = await readKey(gcp, keyName, signal);
    if (!key && !gcp.isNew(lease)) throw badRequest(`${keyName} no longer exists`);
    if (key && isKeyDisabled(key)) throw badRequest(`${keyName} is disabled; request a new key`);
    const endMs = key ? keyEndMs(key) : lease.endMs;
    if (endMs !== undefined && nowMs >= endMs - EXPIRY_MARGIN_MS)
      throw badRequest(`${keyName} expires at ${new Date(endMs).toISOString()}; request a new key`);
    const config = await configOf(view);
    return {
      ttlSeconds: incrementSeconds || config.ttlSeconds,
      maxTtlSeconds: maxLeaseSeconds(config, endMs, issuedMs),
    };
  },
  async revoke(gcp: Gcp, { keyName: name, createdMs }: KeyLease, context) {
    const key = { type: 'key', name, createdMs } as const;
    await gcp.servers.tryEach(context, async (route) => {
      await gcp.through(route, (through) => deleteObject(through, key, context.request.signal));
      return true;
    });
  },
});
