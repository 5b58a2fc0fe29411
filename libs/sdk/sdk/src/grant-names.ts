/* How the server finds the tokens of a user or role that is deleted. */
import type { LoginGrant } from './login-grant.ts';

type NamedGrant = Pick<LoginGrant, 'type' | 'name'>;
type Members = Readonly<Record<string, unknown>> | null | undefined;

/** The members of a login's data that name its role or user, in their order of precedence. */
const NAMING_MEMBERS = [
  ['role_name', 'role'],
  ['role', 'role'],
  ['cert_name', 'role'],
  ['username', 'user'],
] as const;

function grantIn(members: Members): NamedGrant | undefined {
  for (const [member, type] of NAMING_MEMBERS) {
    const name = members?.[member];
    if (typeof name === 'string' && name !== '') return { type, name };
  }
  return undefined;
}

/** Returns the role or user of a login, as its internal data names it, or else its metadata. */
export function grantOfLogin(login: {
  readonly internal?: Members;
  readonly metadata: Members;
}): NamedGrant | undefined {
  return grantIn(login.internal) ?? grantIn(login.metadata);
}

/** Returns the role or user at a path within a mount, for an auth method that does not list its grants. */
export function grantOfPath(path: string): NamedGrant | undefined {
  const [, folder, name] = /^(roles?|certs|users?)\/([^/]+)$/.exec(path) ?? [];
  if (folder === undefined || name === undefined) return undefined;
  return { type: folder.startsWith('user') ? 'user' : 'role', name };
}
