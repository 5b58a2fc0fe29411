import { generateKeyPairSync } from 'node:crypto';
import type { OpenEngine } from '@coffer/testing';
import { AcmeClient, MOUNT, errorOf, openAcme, registeredIn } from './acme-client.fixture.ts';

let engine: OpenEngine;

beforeEach(async () => {
  engine = await openAcme();
});
afterEach(() => engine.close());

const registered = (): Promise<AcmeClient> => registeredIn(engine);

describe('a signed request', () => {
  it('is good once, on all nodes and after a failover', async () => {
    const client = await registered();
    const nonce = await client.nonce();
    const message = client.signed({ kid: client.kid, nonce, url: `${MOUNT}/acme/new-order` }, { identifiers: [] });
    expect(errorOf(await client.send('acme/new-order', message))).toEqual([400, 'malformed']);
    const again = await client.send('acme/new-order', message);
    expect(errorOf(again)).toEqual([400, 'badNonce']);
    expect(again.headers['replay-nonce']).toBeDefined();
    const standby = await engine.standby();
    const elsewhere = (await standby.read('acme/new-nonce'))?.raw?.headers?.['replay-nonce'];
    expect(errorOf(await client.post('acme/new-order', {}, { nonce: elsewhere }))).toEqual([400, 'malformed']);
    const unused = await client.nonce();
    const next = await engine.takenOver();
    const moved = new AcmeClient(next);
    Object.assign(moved, { key: client.key, kid: client.kid });
    expect(errorOf(await moved.post('acme/new-order', {}, { nonce: unused }))).toEqual([400, 'badNonce']);
    expect(errorOf(await moved.post('acme/new-order', {}))).toEqual([400, 'malformed']);
    for (const other of [standby, next]) await other.close();
  });

  it.each([
    [{ url: `${MOUNT}/acme/new-account` }, 401, 'unauthorized'],
    [{ url: undefined }, 401, 'unauthorized'],
    [{ nonce: undefined }, 400, 'badNonce'],
    [{ nonce: 'AAAA' }, 400, 'badNonce'],
    [{ alg: 'none' }, 400, 'badSignatureAlgorithm'],
    [{ alg: 'HS256' }, 400, 'badSignatureAlgorithm'],
    [{ alg: 'RS256' }, 400, 'badSignatureAlgorithm'],
    [{ kid: `${MOUNT}/acme/account/nobody` }, 400, 'accountDoesNotExist'],
    [{ kid: undefined }, 400, 'malformed'],
    [{ jwk: {} }, 400, 'malformed'],
    [{ crit: ['b64'], b64: false }, 400, 'malformed'],
  ])('that says %p is refused', async (header, status, type) => {
    const client = await registered();
    expect(errorOf(await client.post('acme/new-order', { identifiers: [] }, header))).toEqual([status, type]);
  });

  it.each([
    ['is empty', ''],
    ['is cut short', '['],
    ['is a list', '[]'],
    ['has numbers for texts', '{"protected":7,"payload":"","signature":""}'],
    ['has a head that is none', '{"protected":"_","payload":"","signature":""}'],
    ['is too long', `{"protected":"e30","payload":"${'x'.repeat(40_000)}","signature":""}`],
  ])('that %s is refused', async (_, body) => {
    expect(errorOf(await new AcmeClient(engine).send('acme/new-account', body))).toEqual([400, 'malformed']);
  });

  it('is refused where another key signed it, or one that is weak, dear or secret', async () => {
    const client = await registered();
    const { key } = client;
    client.key = new AcmeClient(engine).key;
    expect(errorOf(await client.order('a.example.com'))).toEqual([400, 'malformed']);
    const secret = key.export({ format: 'jwk' });
    const short = generateKeyPairSync('rsa', { modulusLength: 1024 }).publicKey.export({ format: 'jwk' });
    const dear = { kty: 'RSA', n: Buffer.alloc(2048, 0xff).toString('base64url'), e: 'AQAB' };
    for (const jwk of [secret, short, dear, { kty: 'oct', k: 'AAAA' }, { kty: 'EC' }])
      expect(errorOf(await client.post('acme/new-account', {}, { kid: undefined, jwk }))).toEqual([
        400,
        'badPublicKey',
      ]);
  });
});

describe('an account', () => {
  it('is found by its key, changes it, and ends', async () => {
    const client = new AcmeClient(engine);
    expect(errorOf(await client.register({ onlyReturnExisting: true }))).toEqual([400, 'accountDoesNotExist']);
    const made = await client.register({ contact: ['mailto:ops@example.com'] });
    expect(made).toMatchObject({ status: 201, body: { status: 'valid', contact: ['mailto:ops@example.com'] } });
    const { kid } = client;
    const next = new AcmeClient(engine);
    const url = `${MOUNT}/acme/key-change`;
    const inner = next.signed({ jwk: next.jwk, url }, { account: kid, oldKey: client.jwk });
    expect((await client.post('acme/key-change', inner)).status).toBe(200);
    expect(errorOf(await client.order('a.example.com'))).toEqual([400, 'malformed']);
    expect(await next.register({ onlyReturnExisting: true })).toMatchObject({
      status: 200,
      headers: { location: kid },
    });
    expect((await next.post(String(kid), { status: 'deactivated' })).body).toMatchObject({ status: 'deactivated' });
    expect(errorOf(await next.order('a.example.com'))).toEqual([401, 'unauthorized']);
  });

  it('sees its own orders alone', async () => {
    const [ann, bob] = [await registered(), await registered()];
    const { headers } = await ann.order('a.example.com');
    expect((await ann.post(`${String(ann.kid)}/orders`)).body).toEqual({ orders: [headers.location] });
    expect(errorOf(await bob.post(String(headers.location)))).toEqual([400, 'malformed']);
    expect(errorOf(await bob.post(`${String(ann.kid)}/orders`))).toEqual([401, 'unauthorized']);
  });

  it('needs somebody who vouches for it where the operator wants that, each time another one', async () => {
    await engine.update('config/acme', { eab_policy: 'always-required' });
    const [ann, bob] = [new AcmeClient(engine), new AcmeClient(engine)];
    expect(errorOf(await ann.register())).toEqual([401, 'externalAccountRequired']);
    const given = (await engine.update('acme/new-eab'))?.data ?? {};
    const stolen = { externalAccountBinding: ann.binding(given) };
    expect(errorOf(await bob.register(stolen))).toEqual([401, 'unauthorized']);
    const forged = { externalAccountBinding: ann.binding({ ...given, key: 'AAAA' }) };
    expect(errorOf(await ann.register(forged))).toEqual([401, 'unauthorized']);
    expect((await ann.register(stolen)).status).toBe(201);
    expect(errorOf(await bob.register({ externalAccountBinding: bob.binding(given) }))).toEqual([401, 'unauthorized']);
    expect(await engine.list('eab')).toEqual([]);
  });

  it('is refused where its address has made many of late', async () => {
    const asker = { remoteAddress: '198.51.100.7' };
    const reply = async () => (await new AcmeClient(engine, 'acme/', asker).register()).status;
    let made = 0;
    while ((await reply()) === 201) made++;
    expect(made).toBeGreaterThan(10);
    expect((await registered()).kid).toBeDefined();
    await engine.clock.advance(60_000);
    expect(await reply()).toBe(201);
  });
});
