import { generateKeyPairSync } from 'node:crypto';
import { world } from '../identity-world.fixture.ts';

const ROOT = { decision: { effect: 'permit', root: true } as never };

const pair = (kid: string, namedCurve = 'P-256') => {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve });
  return {
    privateKey: { ...privateKey.export({ format: 'jwk' }), kid },
    publicKey: { ...publicKey.export({ format: 'jwk' }), kid },
  };
};
const [signs, next, former] = [pair('now'), pair('next'), pair('former')];
const unsound = { ...signs.privateKey, d: next.privateKey.d };
const KEY = {
  algorithm: 'ES256',
  rotation_period: '2h',
  verification_ttl: '3h',
  allowed_client_ids: ['*'],
  signing_key: signs.privateKey,
  next_signing_key: next.privateKey,
  former_keys: [{ key: former.publicKey, expire_time: '2100-01-01T00:00:00Z' }],
};
const CLIENT = { key: 'main', assignments: ['allow_all'], client_id: 'old-id', client_secret: 'old-secret' };

describe('identity/oidc/import', () => {
  it('takes over a key with its pairs, whose tokens stay good, and a client with its id and secret', async () => {
    const { tell } = world();
    expect(await tell('update', 'oidc/import/key/main', KEY, ROOT)).toBeUndefined();
    // Begun again, it changes nothing.
    expect(await tell('update', 'oidc/import/key/main', { ...KEY, rotation_period: '1h' }, ROOT)).toBeUndefined();
    expect(await tell('read', 'oidc/key/main')).toMatchObject({ algorithm: 'ES256', rotation_period: 7200 });
    expect(await tell('update', 'oidc/import/client/web', { ...CLIENT, id_token_ttl: '1h' }, ROOT)).toBeUndefined();
    expect(await tell('update', 'oidc/import/client/web', { ...CLIENT, id_token_ttl: '2h' }, ROOT)).toBeUndefined();
    expect(await tell('read', 'oidc/client/web')).toMatchObject({
      client_id: 'old-id',
      client_secret: 'old-secret',
      id_token_ttl: 3600,
    });
  });

  it.each([
    [{ signing_key: undefined }, 'signing_key: expected a JWK with its id, kid'],
    [{ signing_key: signs.publicKey }, 'signing_key: expected a JWK of an RSA, EC or Ed25519 key'],
    [{ next_signing_key: pair('b', 'P-384').privateKey }, 'next_signing_key: expected a key for ES256'],
    [{ signing_key: unsound }, 'signing_key: expected a JWK of an RSA, EC or Ed25519 key'],
    [{ former_keys: [{ key: former.publicKey }] }, 'former_keys: expected key and expire_time'],
    [{ verification_ttl: '30h' }, 'verification_ttl cannot be longer than 10x rotation_period'],
  ])('refuses a key with %j', async (own, text) => {
    const { tell } = world();
    const refusal = [400, expect.stringContaining(text)];
    expect(await tell('update', 'oidc/import/key/main', { ...KEY, ...own }, ROOT)).toEqual(refusal);
    expect(await tell('read', 'oidc/key/main')).toBeUndefined();
  });

  it('refuses what is there already as something else, and all others than root', async () => {
    const { tell } = world();
    const refused = (text: string) => [400, expect.stringContaining(text)];
    await tell('update', 'oidc/key/main', { verification_ttl: '24h', allowed_client_ids: '*' });
    expect(await tell('update', 'oidc/import/key/main', KEY, ROOT)).toEqual(refused('there already, with other pairs'));
    await tell('update', 'oidc/client/web', { key: 'main' });
    expect(await tell('update', 'oidc/import/client/web', CLIENT, ROOT)).toEqual(refused('already, with another id'));
    await tell('update', 'oidc/import/client/one', CLIENT, ROOT);
    expect(await tell('update', 'oidc/import/client/two', CLIENT, ROOT)).toEqual(refused('"one" has it already'));
    expect(await tell('update', 'oidc/import/client/three', { client_id: 'a' }, ROOT)).toEqual(
      refused('client_secret: expected one'),
    );
    for (const path of ['key/other', 'client/other'])
      expect(await tell('update', `oidc/import/${path}`, { ...KEY, ...CLIENT })).toEqual(refused('only root tokens'));
  });
});
