/* A token renews only while a new login, or a new token of its role, would get all that it has. */
import { isDeepStrictEqual } from 'node:util';
import type { GrantChanges, TokenEntry } from '@coffer/core-api';
import { areWithin, badRequest, policyNames } from '@coffer/sdk';
import type { LoginRenewal } from '@coffer/sdk';
import type { TokenEngineDeps } from './deps.ts';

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

/** A gained policy stops no renewal, unless it takes some of the token's access away. */
async function requireRestrictions(
  deps: TokenEngineDeps,
  token: TokenEntry,
  granted: readonly string[],
): Promise<void> {
  const gained = granted.filter((policy) => policy !== 'default' && !token.policies.includes(policy));
  if (gained.length === 0) return;
  const ofEntity = await deps.identity().policiesOf(token.entityId, token.namespace);
  const held = [...token.policies, ...ofEntity];
  for (const policy of gained) {
    if (held.includes(policy) || !(await deps.policies().narrows(token.namespace.id, policy, held))) continue;
    throw badRequest(`policies have changed, not renewing: a new token would be restricted by ${policy}. Log in again`);
  }
}

/**
 * Compares a login's token with what its auth method says now. Unless the method returns policies, only changes on this
 * cluster count. That spares tokens whose role was changed before they were imported, or before an upgrade.
 *
 * @throws RequestError `bad-request`
 */
export async function requireLoginRights(
  deps: TokenEngineDeps,
  token: TokenEntry,
  { parameters, policies, areBindingsUnchecked }: LoginRenewal,
  readChanges: () => Promise<GrantChanges>,
): Promise<void> {
  if (areBindingsUnchecked && (await readChanges()).hasTighterBindings)
    throw badRequest(
      'the bindings are tighter in the role or the configuration, and this token does not record what they need. ' +
        'Log in again',
    );
  const granted = policyNames(policies ?? parameters.policies);
  const ofNewLogin = parameters.noDefaultPolicy ? granted : policyNames([...granted, 'default']);
  if (isDeepStrictEqual(ofNewLogin, token.policies) && areWithin(token.boundCidrs, parameters.boundCidrs)) return;
  const { isNarrowed, hasGainedPolicy } = await readChanges();
  if (!policies && !isNarrowed && !hasGainedPolicy) return;
  const keepsDefault = !isNarrowed || !parameters.noDefaultPolicy;
  if (policies || isNarrowed)
    requirePolicies(token, (policy) => granted.includes(policy) || (policy === 'default' && keepsDefault));
  if (isNarrowed) requireAddresses(token, parameters.boundCidrs);
  await requireRestrictions(deps, token, granted);
}
