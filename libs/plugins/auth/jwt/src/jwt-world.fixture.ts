import { openEngine } from '@coffer/testing';
import type { EngineOptions, OpenEngine } from '@coffer/testing';
import { issuerKey, signedToken } from '@coffer/testing/issuer';
import { JwtMethod } from './jwt.engine.ts';

/** The key of an issuer that is known by its public key alone. */
export const key = issuerKey('known');
export const pem = String(key.publicKey.export({ type: 'spki', format: 'pem' }));

type Data = Readonly<Record<string, unknown>>;

/** A mount whose handlers run twice, as after a conflict. */
export const openJwt = (options: EngineOptions = {}): Promise<OpenEngine> =>
  openEngine(new JwtMethod(), { kind: 'auth', conflicts: true, ...options });

/** A mount with the role `app`, which takes tokens for `vault`. */
export async function withRole(role: Data = {}, config: Data = { jwt_validation_pubkeys: [pem] }): Promise<OpenEngine> {
  const engine = await openJwt();
  await engine.update('config', config);
  await engine.update('role/app', { role_type: 'jwt', user_claim: 'sub', bound_audiences: 'vault', ...role });
  return engine;
}

/** A token of the known key, for `vault`, that ends in an hour. */
export function tokenFor({ clock }: OpenEngine, claims: Data = {}): string {
  const now = clock.nowMs() / 1000;
  return signedToken({ sub: 'ann', aud: 'vault', iat: now, exp: now + 3600, ...claims }, key);
}

/** What a login with these claims gets. */
export async function loginWith(engine: OpenEngine, claims: Data = {}, role = 'app') {
  return (await engine.update('login', { role, jwt: tokenFor(engine, claims) }))?.login;
}
