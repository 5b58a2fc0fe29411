import { InvalidJwt, checkParties, trustedSigner } from '@coffer/jwt-keys';
import type { Claims, Signer } from '@coffer/jwt-keys';
import { assert, jsonObjectIn } from '@coffer/kernel';
import { badRequest, boundsDigest, requireSameBounds } from '@coffer/sdk';
import type { LoginRenewal, LoginToRenew, RequestContext } from '@coffer/sdk';
import { requireBoundAudience, requireBoundClaims } from './bound-claims.ts';
import { configs, issuerNamed, keyUrlsOf } from './config.ts';
import type { Config } from './config.ts';
import type { JwtMount } from './jwt-mount.ts';
import { userName } from './login.ts';
import { policiesBy } from './policy-templates.ts';
import { boundsOf, roles } from './role.ts';
import type { Role } from './role.ts';
import type { StoredLogin } from './stored-login.ts';

const changed = (what: string): Error => badRequest(`${what} has changed since the login: log in again`);

/** Renews while configuration and role would accept the login's JWT, had it not expired. @throws RequestError */
export async function renew(
  engine: JwtMount,
  auth: Pick<LoginToRenew, 'internal' | 'isWaiting'>,
  { view }: RequestContext,
): Promise<LoginRenewal> {
  const login = (auth.internal ?? {}) as StoredLogin;
  const claims = login.claims === undefined ? undefined : jsonObjectIn(login.claims);
  const config = await configs.get(view);
  if (config) checkIssuer(config, login, claims);
  const role = typeof login.role === 'string' ? await roles.get(view, login.role) : undefined;
  if (!role) throw badRequest(`role ${login.role} does not exist during renewal`);
  requireSameBounds(auth, boundsOf(role));
  const { parameters, templatesPolicies } = role;
  // Without the claims, nobody knows what templates would give.
  if (!claims) return { parameters, areBindingsUnchecked: true };
  assert(config !== undefined, 'a configuration is never deleted');
  if (login.bounds !== boundsDigest(boundsOf(role))) checkRole(role, login, claims);
  const policies = templatesPolicies ? policiesBy(parameters.policies, claims, engine.mount) : parameters.policies;
  if (!login.signer) return { parameters, policies };
  const signer = await checkSigner(engine, config, login.signer);
  return { parameters, policies, internal: { ...login, signer } };
}

function checkIssuer(config: Config, { issuer, signer, clientId }: StoredLogin, claims: Claims | undefined): void {
  const named = issuerNamed(config);
  // The keys and bound_issuer decide about a JWT that the client sent, so the issuer need not be named.
  const fitsJwt = signer !== undefined && (named === '' || named === claims?.iss);
  if (issuer && named !== issuer && !fitsJwt) throw changed('the configured issuer');
  if (signer && config.boundIssuer !== '' && config.boundIssuer !== claims?.iss) throw changed('the configured issuer');
  if (clientId !== undefined && clientId !== config.clientId) throw changed('oidc_client_id');
}

function checkRole(role: Role, { signer }: StoredLogin, claims: Claims): void {
  if (signer && role.type === 'oidc') throw changed('role_type');
  try {
    checkParties(claims, { subject: role.boundSubject, audiences: role.boundAudiences ?? [] });
  } catch (error) {
    throw error instanceof InvalidJwt ? badRequest(`the role no longer accepts the login: ${error.message}`) : error;
  }
  if (signer) requireBoundAudience(role.boundAudiences, claims);
  requireBoundClaims(role.boundClaims, claims);
  userName(role, claims);
}

function checkSigner(engine: JwtMount, config: Config, signer: Signer): Promise<Signer> {
  if (config.algorithms.length > 0 && !config.algorithms.includes(signer.algorithm))
    throw changed('jwt_supported_algs');
  return trustedSigner(signer, keyUrlsOf(config), engine.issuerOf(config).keys);
}
