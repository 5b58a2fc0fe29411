import { askAgain } from '@coffer/core-engine-host';
import type { LiveMount } from '@coffer/core-api';
import { commonCidrs, policyNames } from '@coffer/sdk';
import type { LoginAuth, RequestContext } from '@coffer/sdk';
import { pendingLoginError } from './failure.ts';

const OVER = 'the login is no longer valid: log in again';

/**
 * A login that has waited for its second factor, as its auth method answers for it now: the user may be gone, and have
 * another password or fewer rights.
 *
 * @throws RequestError `bad-request` where the login is no longer good, or would have other policies; as the method
 */
export async function loginNow(mount: LiveMount, login: LoginAuth, context: RequestContext): Promise<LoginAuth> {
  const { asked, renewal } = await askAgain(mount, { ...login, isWaiting: true }, context);
  if (!asked) return login;
  const { parameters: before, policies, groupAliases } = login;
  if (!renewal) throw pendingLoginError('login-changed', OVER);
  const { parameters } = renewal;
  const isSame = areSame(before.policies, parameters.policies) && areSame(policies, renewal.policies ?? policies);
  // A credential may have bounds of its own.
  const boundCidrs = commonCidrs(before.boundCidrs, parameters.boundCidrs);
  if (!isSame || !boundCidrs) throw pendingLoginError('login-changed', OVER);
  const groups = renewal.groupAliases ?? groupAliases;
  return { ...login, parameters: { ...parameters, boundCidrs }, ...(groups ? { groupAliases: groups } : {}) };
}

const areSame = (some: readonly string[], others: readonly string[]): boolean =>
  policyNames(some).join('\n') === policyNames(others).join('\n');
