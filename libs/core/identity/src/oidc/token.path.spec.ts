import { createLocalJWKSet, decodeJwt, decodeProtectedHeader, jwtVerify } from 'jose';
import type { JSONWebKeySet } from 'jose';
import type { CoreRequestContext, TokenEntry } from '@coffer/core-api';
import { world as identityWorld } from '../identity-world.fixture.ts';

const ISSUER = 'http://here:8200/v1/identity/oidc';

function world() {
  const all = identityWorld();
  /** As the holder of a token of an entity. */
  const as = (entityId: string, loginAlias?: TokenEntry['loginAlias']): Partial<CoreRequestContext> => ({
    token: { entityId, loginAlias } as TokenEntry,
    nowMs: all.clock.nowMs(),
  });
  const tokenOf = async (entityId: string, role = 'app') =>
    (await all.ask('read', `oidc/token/${role}`, {}, as(entityId)))?.data as {
      readonly token: string;
      readonly client_id: string;
      readonly ttl: number;
    };
  const raw = async (path: string) => {
    const answer = await all.ask('read', path, {}, as(''));
    return { headers: answer?.raw?.headers, body: JSON.parse(String(answer?.raw?.body)) as unknown };
  };
  const keySet = async () => (await raw('oidc/.well-known/keys')).body as JSONWebKeySet;
  const introspect = async (token: string, more: Record<string, unknown> = {}) =>
    (await all.ask('update', 'oidc/introspect', { token, ...more }, as('')))?.data;
  return { ...all, as, tokenOf, raw, keySet, introspect };
}

describe('a key that a mount names in identity_token_key', () => {
  it('cannot be deleted', async () => {
    const { tell, tokenKeys } = world();
    await tell('update', 'oidc/key/k', { algorithm: 'ES256' });
    tokenKeys.set('auth/gcp/', 'k').set('aws/', 'k').set('auth/azure/', 'other');
    expect(await tell('delete', 'oidc/key/k')).toEqual([
      400,
      expect.stringMatching(/these mounts: auth\/gcp\/, aws\/$/),
    ]);
    expect(await tell('read', 'oidc/key/k')).toMatchObject({ algorithm: 'ES256' });
    tokenKeys.clear();
    expect(await tell('delete', 'oidc/key/k')).toBeUndefined();
  });
});

describe('signed tokens', () => {
  it.each(['RS256', 'RS384', 'RS512', 'ES256', 'ES384', 'ES512', 'EdDSA'])(
    'say who the caller is, and verify by the public keys (%s)',
    async (algorithm) => {
      const { tell, make, tokenOf, keySet, clock } = world();
      const ann = await make('entity', { name: 'ann' });
      await make('group', { name: 'devs', member_entity_ids: ann });
      await tell('update', 'oidc/key/k', { algorithm, allowed_client_ids: 'web' });
      const template = Buffer.from('{"groups": {{identity.entity.groups.names}}}').toString('base64');
      expect(
        await tell('update', 'oidc/role/app', { key: 'k', client_id: 'web', ttl: '1h', template }),
      ).toBeUndefined();
      const { token, client_id: clientId, ttl } = await tokenOf(ann);
      expect([clientId, ttl]).toEqual(['web', 3600]);
      const { payload, protectedHeader } = await jwtVerify(token, createLocalJWKSet(await keySet()), {
        currentDate: new Date(clock.nowMs()),
      });
      expect(protectedHeader.alg).toBe(algorithm);
      const iat = Math.floor(clock.nowMs() / 1000);
      expect(payload).toEqual({
        aud: 'web',
        exp: iat + 3600,
        groups: ['devs'],
        iat,
        iss: ISSUER,
        namespace: 'root',
        sub: ann,
      });
    },
  );

  it('say what the login of the caller said, whoever logged in by the same alias since', async () => {
    const { ask, tell, claim, as } = world();
    const { id: entityId } = await claim('role', 'approle_1', { env: 'dev' });
    await claim('role', 'approle_1', { env: 'prod' });
    await tell('update', 'oidc/key/k', { algorithm: 'ES256', allowed_client_ids: '*' });
    const template = '{"env": {{identity.entity.aliases.approle_1.metadata.env}}}';
    await tell('update', 'oidc/role/app', { key: 'k', client_id: 'web', template });
    const loginAlias = { mountAccessor: 'approle_1', metadata: { env: 'dev' } };
    const answer = await ask('read', 'oidc/token/app', {}, as(entityId, loginAlias));
    expect(decodeJwt(String(answer?.data?.token))).toMatchObject({ env: 'dev' });
  });

  it('are good until they end, for their client, while their entity is', async () => {
    const { tell, make, tokenOf, introspect, clock } = world();
    const ann = await make('entity', { name: 'ann' });
    await tell('update', 'oidc/key/k', { algorithm: 'ES256', allowed_client_ids: '*' });
    await tell('update', 'oidc/role/app', { key: 'k', client_id: 'web', ttl: '1h' });
    const { token } = await tokenOf(ann);
    expect(await introspect(token)).toEqual({ active: true });
    expect(await introspect(token, { client_id: 'web' })).toEqual({ active: true });
    const inactive = (text: string) => ({ active: false, error: expect.stringContaining(text) as unknown });
    expect(await introspect(token, { client_id: 'other' })).toEqual(inactive('invalid audience claim (aud)'));
    expect(await introspect(`${token.slice(0, -8)}AAAAAAAA`)).toEqual(inactive('validate the token signature'));
    expect(await introspect('not.a.token')).toEqual(inactive('illegal base64 data at input byte 0'));
    expect(await introspect('no-token')).toEqual(inactive('three parts'));
    expect(await introspect('e30.e30.e30')).toEqual(inactive('signature'));
    await tell('update', `entity/id/${ann}`, { disabled: true });
    expect(await introspect(token)).toEqual({ active: false, error: 'entity is disabled' });
    await tell('delete', `entity/id/${ann}`);
    expect(await introspect(token)).toEqual({ active: false, error: 'entity was not found' });
    await clock.advance(3_601_000);
    expect(await introspect(token)).toEqual({ active: false, error: expect.stringContaining('exp') as unknown });
  });

  it('verify after a rotation as long as the key says, and the next key is known before its turn', async () => {
    const { tell, make, tokenOf, introspect, keySet, clock } = world();
    const ann = await make('entity', { name: 'ann' });
    const key = { algorithm: 'ES256', rotation_period: '1h', verification_ttl: '2h', allowed_client_ids: '*' };
    await tell('update', 'oidc/key/k', key);
    await tell('update', 'oidc/role/app', { key: 'k', ttl: '2h' });
    const { token } = await tokenOf(ann);
    const known = (await keySet()).keys.map(({ kid }) => kid);
    expect(known).toHaveLength(2);
    await clock.advance(3_600_500);
    const next = decodeProtectedHeader((await tokenOf(ann)).token).kid;
    expect(known).toContain(next);
    expect(next).not.toBe(decodeProtectedHeader(token).kid);
    expect(await introspect(token)).toEqual({ active: true });
    expect((await keySet()).keys).toHaveLength(3);
    await clock.advance(2 * 3_600_000);
    expect((await keySet()).keys.map(({ kid }) => kid)).not.toContain(known[0]);
    const current = decodeProtectedHeader((await tokenOf(ann)).token).kid;
    await tell('update', 'oidc/key/k/rotate', { verification_ttl: 0 });
    expect((await keySet()).keys.map(({ kid }) => kid)).not.toContain(current);
  });

  it('are signed by the default key, which is made when it is wanted', async () => {
    const { tell, make, tokenOf, keys, introspect } = world();
    const shown = { algorithm: 'RS256', allowed_client_ids: ['*'], rotation_period: 86_400, verification_ttl: 86_400 };
    expect(await tell('read', 'oidc/key/default')).toEqual(shown);
    expect(await tell('list', 'oidc/key')).toEqual({ keys: ['default'] });
    expect(keys('oidc/')).toEqual([]);
    await tell('update', 'oidc/role/app', { key: 'default' });
    const { token, client_id: clientId } = await tokenOf(await make('entity', { name: 'ann' }));
    expect(clientId).toMatch(/^\w{32}$/);
    expect(await introspect(token)).toEqual({ active: true });
    expect(await tell('delete', 'oidc/key/default')).toEqual([400, 'deletion of key "default" not allowed']);
  });

  it('tell where the keys are, under the address that is set', async () => {
    const { tell, raw, ask } = world();
    expect(await raw('oidc/.well-known/openid-configuration')).toMatchObject({
      headers: { 'cache-control': 'max-age=3600' },
      body: { issuer: ISSUER, jwks_uri: `${ISSUER}/.well-known/keys` },
    });
    expect(await raw('oidc/.well-known/keys')).toEqual({ headers: {}, body: { keys: [] } });
    await ask('update', 'oidc/config', { issuer: 'https://vault.example:8200' });
    expect(await tell('read', 'oidc/config')).toEqual({ issuer: 'https://vault.example:8200' });
    const issuer = 'https://vault.example:8200/v1/identity/oidc';
    expect((await raw('oidc/.well-known/openid-configuration')).body).toMatchObject({ issuer });
    for (const wrong of ['https://a/b', 'https://a?b', 'ftp://a', 'a', 'https://u:p@a', 'https://a/'])
      expect([wrong, await tell('update', 'oidc/config', { issuer: wrong })]).toEqual([
        wrong,
        [400, expect.stringContaining('invalid issuer')],
      ]);
  });

  it('are given to nobody without an entity, and by no key that does not know the client', async () => {
    const { tell, make, as, ask } = world();
    const ann = await make('entity', { name: 'ann' });
    await tell('update', 'oidc/key/k', { algorithm: 'ES256' });
    await tell('update', 'oidc/role/app', { key: 'k', client_id: 'web' });
    await expect(ask('read', 'oidc/token/app', {}, as(ann))).rejects.toThrow('does not list the client ID');
    await tell('update', 'oidc/key/k', { allowed_client_ids: ['web'] });
    await expect(ask('read', 'oidc/token/app', {}, as(''))).rejects.toThrow('no entity associated');
    await expect(ask('read', 'oidc/token/none', {}, as(ann))).rejects.toThrow('role "none" not found');
  });
});

describe('keys and roles', () => {
  it.each<[string, Record<string, unknown>, string]>([
    ['oidc/key/x', { algorithm: 'HS256' }, 'unknown signing algorithm "HS256"'],
    ['oidc/key/x', { rotation_period: 10 }, 'rotation_period must be at least one minute'],
    ['oidc/key/x', { rotation_period: '1h', verification_ttl: '11h' }, 'verification_ttl cannot be longer than 10x'],
    ['oidc/key/used', { verification_ttl: '1h' }, 'referenced by one or more roles with a token ttl greater than 3600'],
    ['oidc/key/none/rotate', {}, 'no named key found at "none"'],
    ['oidc/role/x', {}, 'the key parameter is required'],
    ['oidc/role/x', { key: 'none' }, 'cannot find key "none"'],
    ['oidc/role/x', { key: 'used', ttl: '25h' }, "a role's token ttl cannot be longer"],
    ['oidc/role/x', { key: 'used', template: '{broken' }, 'error parsing template JSON'],
  ])('refuse %s %j', async (path, sent, text) => {
    const { tell } = world();
    await tell('update', 'oidc/key/used', { algorithm: 'EdDSA' });
    await tell('update', 'oidc/role/user', { key: 'used' });
    expect(await tell('update', path, sent)).toEqual([400, expect.stringContaining(text)]);
    expect(await tell('list', 'oidc/key')).toEqual({ keys: ['default', 'used'] });
    expect(await tell('list', 'oidc/role')).toEqual({ keys: ['user'] });
  });

  it('have their pairs made on other threads, and a handler that runs again asks for the same ones', async () => {
    const { tell, clock, offLoopWork } = world();
    const made = async (path: string, sent: Record<string, unknown>) => {
      expect(await tell('update', path, sent)).toBeUndefined();
      return offLoopWork.splice(0);
    };
    expect(await made('oidc/key/k', { algorithm: 'ES256' })).toEqual([['makeFirstPairs', 'ES256']]);
    expect(await made('oidc/key/k', { algorithm: 'EdDSA' })).toEqual([['makeFirstPairs', 'EdDSA']]);
    expect(await made('oidc/key/k/rotate', {})).toEqual([['makeKeyPair', 'EdDSA']]);
    expect(await made('oidc/role/r', { key: 'default' })).toEqual([['makeFirstPairs', 'RS256']]);
    await clock.advance(86_400_500);
    expect(offLoopWork).toEqual([
      ['makeKeyPair', 'RS256'],
      ['makeKeyPair', 'EdDSA'],
    ]);
  });

  it('leave nothing behind when they go, and no role without its key', async () => {
    const { tell, keys } = world();
    await tell('update', 'oidc/key/k', { algorithm: 'EdDSA' });
    await tell('update', 'oidc/role/r', { key: 'k' });
    expect(await tell('delete', 'oidc/key/k')).toEqual([400, expect.stringContaining('by these roles: r')]);
    await tell('delete', 'oidc/role/r');
    await tell('delete', 'oidc/key/k');
    expect(keys('oidc/')).toEqual([]);
  });

  it('keep what is not sent, and other pairs for another algorithm', async () => {
    const { tell, keySet } = world();
    await tell('update', 'oidc/key/k', { algorithm: 'ES256', rotation_period: '3h', allowed_client_ids: 'a,b' });
    await tell('update', 'oidc/role/r', { key: 'k', client_id: 'a', template: '{"x": 1}' });
    await tell('update', 'oidc/role/r', { ttl: '1h' });
    expect(await tell('read', 'oidc/role/r')).toEqual({ client_id: 'a', key: 'k', template: '{"x": 1}', ttl: 3600 });
    await tell('update', 'oidc/key/k', { algorithm: 'EdDSA' });
    expect(await tell('read', 'oidc/key/k')).toMatchObject({ rotation_period: 10_800, allowed_client_ids: ['a', 'b'] });
    expect((await keySet()).keys.map(({ alg }) => alg)).toEqual(['EdDSA', 'EdDSA', 'ES256']);
  });
});
