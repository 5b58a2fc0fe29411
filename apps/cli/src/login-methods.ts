import type { ApiResponse } from '@coffer/api-client';
import type { LoginMethod, LoginSession } from '@coffer/login-method';
import type { CommandContext } from './command.ts';

/** A method of `login`: one of a plugin, or the command line's own, which may make the answer itself. */
export interface ListedMethod extends Pick<LoginMethod, 'defaultPath' | 'help'> {
  login(session: LoginSession<ApiResponse>): Promise<ApiResponse | undefined>;
}

interface Listing {
  readonly names: readonly string[];
  readonly load: (context: CommandContext) => Promise<ListedMethod>;
}

/**
 * All methods of `login`. Each stands in the package of its auth method; its code is loaded for a login by it, and for
 * its help.
 */
const LOGIN_METHODS: readonly Listing[] = [
  { names: ['token'], load: async (context) => (await import('./token-login.ts')).tokenLogin(context) },
  { names: ['userpass'], load: async () => (await import('@coffer/auth-userpass/login')).userpassLogin },
  { names: ['approle'], load: async () => (await import('@coffer/auth-approle/login')).appRoleLogin },
  { names: ['ldap'], load: async () => (await import('@coffer/auth-ldap/login')).ldapLogin },
  { names: ['jwt'], load: async () => (await import('@coffer/auth-jwt/login')).jwtLogin },
  { names: ['oidc'], load: async () => (await import('@coffer/auth-jwt/login')).oidcLogin },
  { names: ['cert'], load: async () => (await import('@coffer/auth-cert/login')).certLogin },
  { names: ['kubernetes'], load: async () => (await import('@coffer/auth-kubernetes/login')).kubernetesLogin },
  { names: ['radius'], load: async () => (await import('@coffer/auth-radius/login')).radiusLogin },
  { names: ['aws'], load: async () => (await import('@coffer/auth-aws/login')).awsLogin },
  { names: ['azure'], load: async () => (await import('@coffer/auth-azure/login')).azureLogin },
  { names: ['gcp'], load: async () => (await import('@coffer/auth-gcp/login')).gcpLogin },
  { names: ['passkey'], load: async () => (await import('@coffer/auth-passkey/login')).passkeyLogin },
  { names: ['github'], load: async () => (await import('@coffer/auth-github/login')).githubLogin },
  { names: ['okta'], load: async () => (await import('@coffer/auth-okta/login')).oktaLogin },
  { names: ['spiffe'], load: async () => (await import('@coffer/auth-spiffe/login')).spiffeLogin },
  { names: ['kerberos'], load: async () => (await import('@coffer/auth-kerberos/login')).kerberosLogin },
];

/** Undefined for a type that one cannot log in by at the command line. */
export async function loginMethod(type: string, context: CommandContext): Promise<ListedMethod | undefined> {
  return LOGIN_METHODS.find(({ names }) => names.includes(type))?.load(context);
}
