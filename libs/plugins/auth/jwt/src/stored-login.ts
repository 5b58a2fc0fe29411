import type { Claims, Signer } from '@coffer/jwt-keys';
import { boundsDigest } from '@coffer/sdk';
import { issuerNamed } from './config.ts';
import type { LoginFor } from './login.ts';
import { boundsOf } from './role.ts';

/** `LoginAuth.internal`. The claims are optional in stored tokens, and imported ones have none. */
export type StoredLogin = {
  readonly role: string;
  readonly issuer?: string;
  readonly bounds?: string;
  /** JSON, so that large numbers stay exact. A role may come to bind any of them. */
  readonly claims?: string;
  /** Of a JWT that the client sent. */
  readonly signer?: Signer;
  /** Of a login with a browser. */
  readonly clientId?: string;
};

/** They describe one JWT and not its holder. `_claim_sources` may even hold an access token. */
const UNNEEDED_CLAIMS = ['exp', 'iat', 'nbf', 'jti', 'nonce', 'auth_time', 'at_hash', 'c_hash', '_claim_sources'];

export function storedLogin({ config, roleName, role, signer }: LoginFor, claims: Claims): StoredLogin {
  const used = [...Object.keys(role.boundClaims.values ?? {}), role.userClaim];
  const isNeeded = (name: string): boolean =>
    !UNNEEDED_CLAIMS.includes(name) ||
    used.includes(name) ||
    used.includes(`/${name}`) ||
    (role.templatesPolicies && role.parameters.policies.some((policy) => policy.includes(`.${name}`)));
  return {
    role: roleName,
    issuer: issuerNamed(config),
    bounds: boundsDigest(boundsOf(role)),
    claims: JSON.stringify(Object.fromEntries(Object.entries(claims).filter(([name]) => isNeeded(name)))),
    ...(signer ? { signer } : { clientId: config.clientId }),
  };
}
