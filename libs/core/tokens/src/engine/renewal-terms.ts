import type { LiveMount, TokenEntry } from '@coffer/core-api';
import { decideTtl } from '@coffer/core-engine-host';
import { MountView } from '@coffer/core-records';
import { matchesAny } from '@coffer/glob';
import { badRequest } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { WithdrawalRecords } from '../withdrawals/withdrawal-records.ts';
import { requireAddresses, requirePolicies } from './narrowed-rights.ts';
import { roles } from './role.ts';
import type { TokenRole } from './role.ts';
import { isAllowedByRole } from './token-policies.ts';

/** @throws RequestError `bad-request` if the role would no longer issue such a token */
function requireRoleRights(entry: TokenEntry, role: TokenRole, isNarrowed: boolean): void {
  const alias = entry.internal?.entity_alias;
  if (typeof alias === 'string' && !matchesAny(role.allowedEntityAliases ?? [], alias))
    throw badRequest('allowed_entity_aliases have changed, not renewing: create a new token');
  if (!isNarrowed) return;
  requirePolicies(entry, (policy) => isAllowedByRole(role, policy));
  requireAddresses(entry, role.parameters.boundCidrs);
}

interface RoleTerms extends Pick<TokenEntry, 'periodSeconds' | 'explicitMaxTtlSeconds'> {
  /** Absent if the role has no default TTL. */
  readonly wantedTtlSeconds?: number;
  readonly wantedMaxTtlSeconds?: number;
}

/**
 * The TTL, the period and the limits that a token's role has now.
 *
 * @throws RequestError `bad-request` if the role was deleted, or narrowed so that the token has too much
 */
export async function roleTermsOf(
  entry: TokenEntry,
  mount: LiveMount,
  withdrawals: WithdrawalRecords,
  tx: Transaction,
): Promise<RoleTerms> {
  const role = await roles.get(new MountView(tx, mount.storagePrefix), entry.role);
  if (!role) throw badRequest(`original token role "${entry.role}" could not be found, not renewing`);
  const { isNarrowed } = await withdrawals.changesOf(tx, mount, entry);
  requireRoleRights(entry, role, isNarrowed);
  // A limit of the token's own stays, whatever the role says now.
  const limits = [role.parameters.explicitMaxTtlSeconds, entry.explicitMaxTtlSeconds].filter((limit) => limit > 0);
  return {
    ...(role.parameters.ttlSeconds > 0 && { wantedTtlSeconds: role.parameters.ttlSeconds }),
    wantedMaxTtlSeconds: role.parameters.maxTtlSeconds,
    periodSeconds: role.parameters.periodSeconds,
    explicitMaxTtlSeconds: limits.length > 0 ? Math.min(...limits) : 0,
  };
}

/** The TTL in seconds that a renewal gives a periodic token of the token store. @throws RequestError `bad-request` */
export async function periodicTtlOf(
  entry: TokenEntry,
  mount: LiveMount | undefined,
  withdrawals: WithdrawalRecords,
  tx: Transaction,
): Promise<number> {
  // Other auth methods check a renewal against its request.
  if (!mount || !entry.path.startsWith('auth/token/')) throw badRequest('the token was not created by auth/token');
  const { clock, system } = mount.context;
  const {
    periodSeconds,
    explicitMaxTtlSeconds,
    wantedMaxTtlSeconds = 0,
  }: RoleTerms = entry.role === '' ? entry : await roleTermsOf(entry, mount, withdrawals, tx);
  if (!entry.renewable || entry.expiresMs === 0 || periodSeconds === 0)
    throw badRequest('the token is not periodic and renewable');
  const { ttlSeconds } = decideTtl({
    defaultTtlSeconds: system.defaultLeaseTtlSeconds(),
    maxTtlSeconds: system.maxLeaseTtlSeconds(),
    wantedMaxTtlSeconds,
    periodSeconds,
    explicitMaxTtlSeconds,
    issuedMs: entry.createdMs,
    nowMs: clock.nowMs(),
  });
  if (ttlSeconds === undefined) throw badRequest('past the max TTL, cannot renew');
  return ttlSeconds;
}
