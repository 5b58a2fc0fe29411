import { rootCertificates } from 'node:tls';
import { describeEngine, openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { TestIssuer, issuerKey } from '@coffer/testing/issuer';
import { SpiffeMethod } from './spiffe.engine.ts';
import { spiffeIdOf } from '@coffer/jwt-keys';
import { matchesWorkload } from './matches-workload.ts';

const DOMAIN = 'example.org';

describe('spiffe', () => {
  let issuer: TestIssuer;
  beforeAll(async () => {
    issuer = await TestIssuer.open();
    issuer.rotate('first', 'ES256');
  });
  afterAll(() => issuer.close());

  const bundle = async (): Promise<string> => (await fetch(issuer.keysUrl)).text();
  const config = async (): Promise<Readonly<Record<string, unknown>>> => ({
    trust_domain: `spiffe://${DOMAIN}`,
    profile: 'static',
    bundle: await bundle(),
    audience: 'coffer',
  });

  describeEngine('spiffe', new SpiffeMethod(), {
    kind: 'auth',
    prepare: async (engine) => {
      await engine.update('config', await config());
      await engine.update('role/plain', { workload_id_patterns: 'billing/*' });
    },
  });

  const mounted = async (): Promise<OpenEngine> => {
    const engine = await openEngine(new SpiffeMethod(), { kind: 'auth', conflicts: true });
    await engine.update('config', await config());
    await engine.update('role/app', { workload_id_patterns: 'billing/*', token_policies: 'app', display_name: 'bill' });
    return engine;
  };
  const login = (engine: OpenEngine, claims: object = {}, role = 'app') => {
    const said = { sub: `spiffe://${DOMAIN}/billing/api`, aud: ['coffer'], ...claims };
    return engine.update('login', { role, jwt: issuer.token(said, engine.clock.nowMs()) });
  };

  it('responds to writes as to reads, and rejects the SPIFFE ID of an endpoint', async () => {
    const engine = await mounted();
    const written = await engine.update('config', { endpoint_spiffe_id: '' });
    expect(written?.data).toMatchObject({ trust_domain: DOMAIN });
    expect(written).toEqual(await engine.read('config'));
    const role = await engine.update('role/app', { display_name: '' });
    expect(role?.data).toMatchObject({ display_name: 'app' });
    expect(role).toEqual(await engine.read('role/app'));
    await expect(engine.update('config', { endpoint_spiffe_id: 'spiffe://a/b' })).rejects.toThrow('endpoint_spiffe_id');
  });

  it('lets in the workloads that the role names', async () => {
    const engine = await mounted();
    const answer = await login(engine);
    const id = `spiffe://${DOMAIN}/billing/api`;
    expect(answer?.login).toMatchObject({ displayName: 'bill', policies: ['app'], alias: { name: id } });
    await engine.update('role/app', { workload_id_patterns: 'billing/web' });
    await expect(engine.renewLogin(answer)).rejects.toThrow('no longer allows billing/api');
    const refusal = { code: 'permission-denied' };
    await expect(login(engine)).rejects.toMatchObject(refusal);
    await expect(login(engine, {}, 'other')).rejects.toMatchObject(refusal);
  });

  it('takes a token that has no time but its end', async () => {
    const engine = await mounted();
    const times = { iat: undefined, nbf: undefined, exp: engine.clock.nowMs() / 1000 + 3600 };
    expect((await login(engine, times))?.login).toBeDefined();
  });

  it('renews nothing of a trust domain that was replaced', async () => {
    const engine = await mounted();
    const answer = await login(engine);
    await engine.update('config', { audience: 'coffer,other' });
    expect(await engine.renewLogin(answer)).toBeDefined();
    await engine.update('config', { trust_domain: 'other.example' });
    await expect(engine.renewLogin(answer)).rejects.toThrow('trust domain has changed since the login');
  });

  it('renews nothing for an audience or a key that was removed', async () => {
    const engine = await mounted();
    const answer = await login(engine);
    await engine.update('config', { audience: 'other' });
    await expect(engine.renewLogin(answer)).rejects.toThrow('audience of the login');
    await engine.update('config', await config());
    expect((await engine.renewLogin(answer))?.parameters.policies).toEqual(['app']);
    const keys = [{ ...issuerKey('other').publicKey.export({ format: 'jwk' }), kid: 'first', use: 'jwt-svid' }];
    await engine.update('config', { bundle: JSON.stringify({ keys }) });
    await expect(engine.renewLogin(answer)).rejects.toThrow('no longer configured');
  });

  it('refuses tokens for others, of others, and without an end', async () => {
    const engine = await mounted();
    for (const [claims, reason] of [
      [{ aud: 'vault' }, 'invalid audience'],
      [{ sub: 'spiffe://example.com/billing/api' }, 'not a SPIFFE ID in the trust domain'],
      [{ sub: `spiffe://${DOMAIN}/billing/../api` }, 'not a SPIFFE ID in the trust domain'],
      [{ sub: `spiffe://${DOMAIN}` }, 'not a SPIFFE ID in the trust domain'],
      [{ exp: undefined }, 'must have an expiration time'],
      [{ exp: 1 }, 'expired'],
    ] as const)
      await expect(login(engine, claims)).rejects.toThrow(reason);
    await engine.update('config', { audience: '' });
    await expect(login(engine)).rejects.toThrow('no audience is configured');
  });

  it('stores a bundle in PEM with a warning, and rejects logins then', async () => {
    const engine = await mounted();
    const pem = rootCertificates[0];
    expect((await engine.update('config', { bundle: pem }))?.data).toMatchObject({ bundle: pem });
    expect(String(engine.warnings)).toContain('X.509-SVIDs are not supported');
    await expect(login(engine)).rejects.toThrow('JWKS format');
  });

  it('goes by the keys of the bundle as it was written last', async () => {
    const engine = await mounted();
    issuer.rotate('second', 'ES256');
    await expect(login(engine)).rejects.toThrow('no known key');
    await engine.update('config', { bundle: await bundle() });
    expect((await login(engine))?.login).toBeDefined();
  });

  it('takes no configuration that lets nobody in', async () => {
    const engine = await mounted();
    for (const [sent, reason] of [
      [{ trust_domain: 'Example Org' }, 'trust_domain'],
      [{ profile: 'https_web_pem' }, 'profile'],
      [{ profile: 'https_web_bundle', endpoint_url: 'http://example.org' }, 'endpoint_url'],
      [{ profile: 'https_web_bundle', endpoint_url: 'https://127.0.0.1:9' }, '127.0.0.1:9'],
      [{ bundle: 'none' }, 'expected a SPIFFE bundle'],
      [{ bundle: '{"keys": []}' }, 'no keys for JWT-SVIDs'],
    ] as const)
      await expect(engine.update('config', sent)).rejects.toThrow(reason);
    await expect(engine.update('role/x', { workload_id_patterns: '*/api' })).rejects.toThrow('* only at its end');
  });
});

it('matches workloads part by part', () => {
  const matching = [
    ['billing/api', 'billing/api'],
    ['/billing/api', 'billing/api'],
    ['billing/*', 'billing/api/v1'],
    ['bill*', 'billing/api'],
    ['+/api', 'billing/api'],
    ['*', 'billing'],
  ] as const;
  for (const [pattern, workload] of matching)
    expect([pattern, matchesWorkload(pattern, workload)]).toEqual([pattern, true]);
  for (const pattern of ['billing', 'api', '+', 'billing/api/*', 'billing/a', '+/+/+', ''])
    expect([pattern, matchesWorkload(pattern, 'billing/api')]).toEqual([pattern, false]);
  expect(spiffeIdOf('spiffe://example.org/a/b')).toEqual({ trustDomain: DOMAIN, workload: 'a/b' });
  for (const text of ['spiffe://example.org/a//b', 'https://example.org/a', 'spiffe://example.org/a%2f', 7])
    expect(spiffeIdOf(text)).toBeUndefined();
});
