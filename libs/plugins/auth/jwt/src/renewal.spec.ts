import type { OpenEngine } from '@coffer/testing';
import { TestIssuer, issuerKey } from '@coffer/testing/issuer';
import { pem, tokenFor, withRole } from './jwt-world.fixture.ts';

const CLAIMS = { iss: 'https://a.example', repository: 'shop/api', owner: 'shop', jti: 'one-jwt' };
const ROLE = { bound_claims: { repository: 'shop/api' }, token_policies: 'dev' };
const otherPem = String(issuerKey('other').publicKey.export({ type: 'spki', format: 'pem' }));

const logIn = (engine: OpenEngine, jwt = tokenFor(engine, CLAIMS)) => engine.update('login', { role: 'app', jwt });
const write = (engine: OpenEngine, path: string, data: object) =>
  engine.update(path, { ...(path === 'config' ? { jwt_validation_pubkeys: [pem] } : { role_type: 'jwt' }), ...data });

describe('the renewal of a JWT login', () => {
  it.each([
    ['role/app', ROLE, true],
    ['role/app', { bound_claims: { repository: ['shop/api', 'shop/web'] } }, true],
    ['role/app', { bound_claims: { owner: 'shop' } }, true],
    ['role/app', { bound_claims: { repository: 'shop/*' }, bound_claims_type: 'glob' }, true],
    ['role/app', { bound_audiences: 'other,vault', bound_subject: 'ann' }, true],
    ['config', { bound_issuer: '' }, true],
    ['config', { jwt_validation_pubkeys: [otherPem, pem] }, true],
    ['role/app', { bound_claims: { repository: 'shop/web' } }, false],
    ['role/app', { bound_claims: { repository: 'shop/api', ref: 'main' } }, false],
    ['role/app', { bound_audiences: '' }, false],
    ['config', { bound_issuer: 'https://b.example' }, false],
    ['config', { jwt_validation_pubkeys: [otherPem] }, false],
    ['config', { jwt_supported_algs: 'PS512' }, false],
  ])('agrees with a new login after %s gets %j', async (path, change, isAccepted) => {
    const engine = await withRole(ROLE, { jwt_validation_pubkeys: [pem], bound_issuer: CLAIMS.iss });
    const response = await logIn(engine);
    await engine.clock.advance(2 * 3_600_000);
    await write(engine, path, change);
    const results = await Promise.allSettled([logIn(engine), engine.renewLogin(response)]);
    const expected = isAccepted ? { status: 'fulfilled' } : { reason: { code: 'bad-request' } };
    expect(results).toMatchObject([expected, expected]);
  });

  it('returns the policies that the claims give, and keeps no claim of the single JWT', async () => {
    const engine = await withRole({ token_policies: '{{.owner}}-dev', token_policies_template_claims: true });
    const response = await logIn(engine);
    expect((await engine.renewLogin(response))?.policies).toEqual(['shop-dev']);
    expect(JSON.stringify(response?.login?.internal)).not.toContain('one-jwt');
  });

  it('compares no bindings of a token without claims', async () => {
    const engine = await withRole(ROLE);
    const response = await logIn(engine);
    const stored = { login: { ...response?.login, internal: { role: 'app' } } } as typeof response;
    await write(engine, 'role/app', { bound_subject: 'bob' });
    expect((await engine.renewLogin(stored))?.parameters.policies).toEqual(['dev']);
  });

  it("outlasts the issuer's key rotation, but not the issuer's replacement", async () => {
    const [issuer, other] = await Promise.all([TestIssuer.open(), TestIssuer.open()]);
    try {
      issuer.rotate('first', 'ES256');
      other.rotate('foreign', 'ES256');
      const engine = await withRole({}, { jwks_url: issuer.keysUrl });
      const response = await logIn(engine, issuer.token({ sub: 'ann', aud: 'vault' }, engine.clock.nowMs()));
      issuer.rotate('second', 'ES256');
      await engine.update('config', { jwks_url: issuer.keysUrl });
      expect(await engine.renewLogin(response)).toBeDefined();
      await engine.update('config', { jwks_url: other.keysUrl });
      await expect(engine.renewLogin(response)).rejects.toThrow('no longer configured');
    } finally {
      await Promise.all([issuer.close(), other.close()]);
    }
  });
});
