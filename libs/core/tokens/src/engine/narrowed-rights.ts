/* A token renews only while a new login, or a new token of its role, would get all that it has. */
import type { LiveMount, TokenEntry } from '@coffer/core-api';
import { areWithin, badRequest, policyNames } from '@coffer/sdk';
import type { LoginRenewal } from '@coffer/sdk';

/** @throws RequestError `bad-request` if the token has policies that it would no longer get */
export function requirePolicies(token: TokenEntry, isGranted: (policy: string) => boolean): void {
  const lost = token.policies.filter((policy) => !isGranted(policy));
  if (lost.length === 0) return;
  // Vault's clients may look for the first words.
  throw badRequest(`policies have changed, not renewing: a new token would lack ${lost.join(', ')}. Log in again`);
}

/** @throws RequestError `bad-request` if the token is valid at addresses outside of these blocks */
export function requireAddresses(token: TokenEntry, boundCidrs: readonly string[]): void {
  if (areWithin(token.boundCidrs, boundCidrs)) return;
  throw badRequest('token_bound_cidrs have changed, not renewing: a new token would be bound to them. Log in again');
}

/** A gained policy stops no renewal, unless it takes access away as a `deny` does. */
async function requireRestrictions(token: TokenEntry, mount: LiveMount, granted: ReadonlySet<string>): Promise<void> {
  for (const policy of granted) {
    if (policy === 'default' || token.policies.includes(policy)) continue;
    if (await mount.context.system.isRestrictingPolicy?.(policy))
      throw badRequest(
        `policies have changed, not renewing: a new token would be restricted by ${policy}. Log in again`,
      );
  }
}

/**
 * Compares a login's token with what its auth method says now.
 *
 * @param isNarrowed without it, only the policies that the method returns are compared. That spares tokens whose role
 * was changed before they were imported, or before the cluster was upgraded.
 * @throws RequestError `bad-request`
 */
export async function requireLoginRights(
  token: TokenEntry,
  mount: LiveMount,
  renewal: LoginRenewal,
  isNarrowed: boolean,
): Promise<void> {
  const { parameters, policies } = renewal;
  if (!policies && !isNarrowed) return;
  const granted = new Set(policyNames(policies ?? parameters.policies));
  if (!isNarrowed || !parameters.noDefaultPolicy) granted.add('default');
  requirePolicies(token, (policy) => granted.has(policy));
  await requireRestrictions(token, mount, granted);
  if (isNarrowed) requireAddresses(token, parameters.boundCidrs);
}
