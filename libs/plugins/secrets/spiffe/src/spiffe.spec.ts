import { createLocalJWKSet, decodeJwt, jwtVerify } from 'jose';
import type { JSONWebKeySet } from 'jose';
import type { EntityView } from '@coffer/sdk';
import { describeEngine, openEngine } from '@coffer/testing';
import { SpiffeEngine } from './spiffe.engine.ts';

/** Quick to make. */
const config = { trust_domain: 'example.org', jwt_signing_algorithm: 'ES256' };
const template = '{"sub": "/payments/{{identity.entity.name}}", "groups": {{identity.entity.groups.names}}}';

describeEngine('spiffe', new SpiffeEngine(), {
  prepare: async (engine) => {
    await engine.update('config', config);
    await engine.update('role/plain', { template: '{"sub": "/api"}' });
  },
  preparedOnce: true,
});

const entity = (name: string): EntityView => ({
  id: 'e-1',
  name,
  metadata: { id: 'spiffe://example.org/whole/id' },
  aliases: [],
  groups: [{ id: 'g', name: 'ops', metadata: {} }],
  policies: [],
});

async function world(settings: object = {}) {
  const engine = await openEngine(new SpiffeEngine());
  await engine.update('config', { ...config, ...settings });
  await engine.update('role/api', { template });
  const mint = async (name = 'ann', role = 'api'): Promise<string> => {
    const caller = { entity: () => entity(name) } as never;
    return String((await engine.update(`role/${role}/mintjwt`, { audience: 'shop' }, { caller }))?.data?.token);
  };
  const public_ = async (path: string) => JSON.parse(String((await engine.read(path))?.raw?.body)) as JSONWebKeySet;
  const verify = async (token: string) => {
    const keys = createLocalJWKSet(await public_('.well-known/keys'));
    const currentDate = new Date(engine.clock.nowMs());
    return (await jwtVerify(token, keys, { audience: 'shop', currentDate })).payload;
  };
  return { engine, mint, public_, verify };
}

describe('the configuration and roles', () => {
  it('return durations as strings of seconds', async () => {
    const { engine } = await world({ key_lifetime: '2h', bundle_refresh_hint: '2m3s' });
    expect((await engine.read('config'))?.data).toMatchObject({ key_lifetime: '7200', bundle_refresh_hint: '123' });
    expect((await engine.update('role/api', { ttl: '1h' }))?.data).toMatchObject({ ttl: '3600' });
  });
});

describe('tokens of workloads', () => {
  it('say by the role who the caller is, and can be verified by anybody', async () => {
    const { mint, verify, public_ } = await world();
    const claims = await verify(await mint());
    expect(claims).toMatchObject({
      sub: 'spiffe://example.org/payments/ann',
      aud: ['shop'],
      groups: ['ops'],
      vault: { entity: { id: 'e-1' } },
      iss: expect.stringMatching(/^http:\/\/here:8200\/v1\//) as unknown,
    });
    expect(claims.jti).toBeUndefined();
    expect((claims.exp ?? 0) - (claims.iat ?? 0)).toBe(300);
    const bundle = await public_('trust_bundle/web');
    expect(bundle).toMatchObject({ spiffe_refresh_hint: 3600, keys: [{ use: 'jwt-svid' }, { use: 'jwt-svid' }] });
    expect(JSON.stringify(bundle)).not.toContain('"d"');
    expect(await public_('.well-known/openid-configuration')).toMatchObject({ issuer: claims.iss });
  });

  it('stay good after the keys changed, for as long as they live', async () => {
    const { engine, mint, verify } = await world({ key_lifetime: '1h' });
    await engine.update('role/api', { ttl: '10h' });
    const tokens = [await mint()];
    expect((decodeJwt(tokens[0] ?? '').exp ?? 0) - engine.clock.nowMs() / 1000).toBeLessThanOrEqual(3600);
    await engine.clock.advance(59 * 60_000);
    tokens.push(await mint());
    await engine.clock.advance(2 * 60_000);
    await engine.idle();
    await verify(tokens[1] ?? '');
    const after = await mint();
    await verify(after);
    const kid = (token: string) => JSON.parse(Buffer.from(token.split('.')[0] ?? '', 'base64url').toString()) as object;
    expect(kid(after)).not.toEqual(kid(tokens[1] ?? ''));
    await engine.update('config', { jwt_signing_algorithm: 'ES384' });
    await verify(after);
    expect(kid(await mint())).toMatchObject({ alg: 'ES384', typ: 'JWT' });
  });

  it('stay good, and the bundle gets no older, when keys are to live shorter', async () => {
    const { engine, mint, verify, public_ } = await world({ key_lifetime: '10h' });
    await engine.update('role/api', { ttl: '10h' });
    const token = await mint();
    const sequence = async () =>
      ((await public_('trust_bundle/web')) as unknown as Record<string, number>).spiffe_sequence;
    const before = (await sequence()) ?? 0;
    await engine.clock.advance(60_000);
    await engine.update('config', { key_lifetime: '1h' });
    expect(await sequence()).toBe(before + 60);
    await engine.clock.advance(9 * 3_600_000);
    await engine.idle();
    expect((await verify(token)).aud).toEqual(['shop']);
  });

  it.each([
    ['a slash', '/x/{{identity.entity.name}}', 'a/b'],
    ['dots', '/x/{{identity.entity.name}}', '..'],
    ['nothing', '/x/{{identity.entity.name}}', ''],
    ['another trust domain', 'spiffe://{{identity.entity.name}}/x', 'other.org'],
  ])('are not made where a value brings %s', async (_, sub, name) => {
    const { engine, mint } = await world();
    await engine.update('role/odd', { template: JSON.stringify({ sub }) });
    await expect(mint(name, 'odd')).rejects.toMatchObject({ status: 400 });
  });

  it('are not made for a token without an entity, where the id needs one', async () => {
    const { engine } = await world();
    await engine.update('role/plain', { template: '{"sub": "/api"}' });
    const mint = (role: string) => engine.update(`role/${role}/mintjwt`, { audience: 'shop' });
    expect((await mint('plain'))?.data?.token).toEqual(expect.any(String));
    await expect(mint('api')).rejects.toThrow('this token has no entity');
  });

  it('are for nobody else, whatever the caller is called', async () => {
    const { engine, mint } = await world();
    await engine.update('role/odd', { template: '{"sub": "/a", {{identity.entity.name}}: "/admin"}' });
    await expect(mint('sub', 'odd')).rejects.toThrow('in claim names');
  });

  it('may have a whole id from the metadata', async () => {
    const { engine, mint } = await world();
    await engine.update('role/whole', { template: '{"sub": "{{identity.entity.metadata.id}}"}', use_jti_claim: true });
    expect(decodeJwt(await mint('x', 'whole'))).toMatchObject({
      sub: 'spiffe://example.org/whole/id',
      jti: expect.any(String) as unknown,
    });
  });
});

describe('settings that are none', () => {
  it.each([
    ['config', { trust_domain: 'Example Org' }, 'trust_domain'],
    ['config', { jwt_signing_algorithm: 'none' }, 'jwt_signing_algorithm'],
    ['config', { bundle_refresh_hint: '10h' }, 'bundle_refresh_hint'],
    ['config', { key_lifetime: 1 }, 'key_lifetime'],
    ['config', { jwt_issuer_url: 'https://a/b' }, 'jwt_issuer_url'],
    ['role/new', { template: '{"a": 1}' }, 'expected the claim "sub"'],
    ['role/new', { template: '{"sub": "x", "iss": "me"}' }, 'top level key "iss" not allowed'],
    ['role/new', { template: '{"sub": "{{identity.entity.groups.names}}"}' }, 'is not a string'],
    ['role/new', { template: '{"sub": "x"}', ttl: -1 }, 'ttl'],
    ['role/api/mintjwt', {}, 'audience'],
    ['role/none/mintjwt', { audience: 'a' }, 'not found'],
  ])('%s %j', async (path, data, text) => {
    const { engine } = await world();
    await expect(engine.update(path, data)).rejects.toThrow(text);
  });

  it('come before all else', async () => {
    const engine = await openEngine(new SpiffeEngine());
    await engine.update('role/api', { template: '{"sub": "a"}' });
    await expect(engine.update('role/api/mintjwt', { audience: 'a' })).rejects.toThrow('trust_domain is not set');
    expect(await engine.read('trust_bundle/web')).toBeUndefined();
  });
});
