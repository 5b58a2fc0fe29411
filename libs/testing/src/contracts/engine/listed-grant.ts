import { isDeepStrictEqual } from 'node:util';
import { grantOfLogin, policyNames } from '@coffer/sdk';
import type { AuthMethodType, LoginAuth, LoginGrant, ReadableView } from '@coffer/sdk';

const hasAll = (whole: Readonly<Record<string, unknown>> = {}, part: Readonly<Record<string, string>> = {}): boolean =>
  Object.entries(part).every(([key, value]) => whole[key] === value);

/**
 * Compares a real login with `loginGrants`, so that every spec that logs in tests the access review too.
 *
 * @throws Error if the grants that match the login lack one of its policies, or cannot be read by their paths
 */
export async function requireListedGrant(
  type: AuthMethodType,
  engine: unknown,
  view: ReadableView,
  login: LoginAuth,
): Promise<void> {
  if (!type.loginGrants) return;
  const list = async (path?: string): Promise<LoginGrant[]> => {
    const grants: LoginGrant[] = [];
    for await (const grant of type.loginGrants?.(engine, view, path) ?? []) grants.push(grant);
    return grants;
  };
  const spelled = (name = ''): string => type.aliasName?.(name) ?? name;
  const own = (await list()).filter(
    ({ alias, aliasMetadata, internal }) =>
      (!alias || spelled(alias.name) === spelled(login.alias?.name)) &&
      hasAll(login.alias?.metadata, aliasMetadata) &&
      hasAll(login.internal, internal),
  );
  if (own.length === 0) throw new Error('loginGrants lists nothing that matches this login');
  const listed = policyNames(own.flatMap(({ policies }) => policies));
  const missing = policyNames(login.policies).filter((name) => !listed.includes(name));
  if (missing.length > 0 && !listed.some((name) => name.includes('{{')))
    throw new Error(`loginGrants lacks policies of this login: ${missing.join(', ')}`);
  const deletable = own.filter((grant) => grant.type === 'user' || grant.type === 'role');
  const named = grantOfLogin(login);
  const isNamed = deletable.some((grant) => grant.type === named?.type && spelled(grant.name) === spelled(named.name));
  if (deletable.length > 0 && !isNamed)
    throw new Error(
      'deleting its user or role would not end this login: name that in internal.username or internal.role',
    );
  for (const grant of own)
    if (!isDeepStrictEqual(await list(grant.path), [grant])) throw new Error(`loginGrants does not find ${grant.path}`);
}
