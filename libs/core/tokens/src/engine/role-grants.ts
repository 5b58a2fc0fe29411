import type { TokenRoleGrant } from '@coffer/core-api';
import { RequestError } from '@coffer/sdk';
import type { ReadableView } from '@coffer/sdk';
import { roles } from './role.ts';
import { policiesForToken } from './token-policies.ts';

/** See `TokenRoles`. */
export async function* roleGrants(view: ReadableView): AsyncIterable<TokenRoleGrant> {
  for (const name of await roles.list(view)) {
    const role = await roles.get(view, name);
    if (!role) continue;
    const isFixed = role.allowedPolicies.length > 0 && role.allowedPolicyGlobs.length === 0;
    const policiesFor: TokenRoleGrant['policiesFor'] = (asked, inherited = []) => {
      // It is asked for every policy, and an error for each refusal would be slow.
      if (isFixed && !asked.every((one) => role.allowedPolicies.includes(one))) return undefined;
      try {
        const policies = policiesForToken({ asked, role, inherited, noDefaultPolicy: false, sudo: false });
        // Only a root token can create another.
        return policies.includes('root') ? undefined : policies;
      } catch (error) {
        if (error instanceof RequestError) return undefined;
        throw error;
      }
    };
    const hasEntityAliases = Boolean(role.allowedEntityAliases?.length);
    yield { name, parameters: role.parameters, isOrphan: role.orphan, hasEntityAliases, policiesFor };
  }
}
