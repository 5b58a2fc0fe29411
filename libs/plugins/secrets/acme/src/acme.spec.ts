/** Against Let's Encrypt's `pebble` and the name server Knot. */
import { X509Certificate, createPrivateKey } from 'node:crypto';
import { httpClient, readJson } from '@coffer/http-client';
import { describeEngine, openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { runKnot, runPebble } from '@coffer/testing/databases';
import { AcmeEngine } from './acme.engine.ts';
import { serversOf } from './dns/lookups.ts';
import { ZONE, accountAt, connect, openAcme, order, providerAt, settled, status, until } from './world.fixture.ts';

const knot = await runKnot({
  [ZONE]: [
    '_acme-challenge.shop TXT "theirs"',
    '_acme-challenge.alias CNAME proofs',
    '*.wild CNAME balancer.other.test.',
    '_acme-challenge.away.wild CNAME away.other.test.',
  ],
  'other.test': [
    '@ NS lame.invalid.',
    '_acme-challenge.www CNAME other.example.test.',
    '_acme-challenge.loop CNAME _acme-challenge.loop',
  ],
});
const pebble = await runPebble(knot.address);
afterAll(() => Promise.all([knot.program.remove(), pebble.program.remove()]));

const open = (): Promise<OpenEngine> => openAcme(knot, accountAt(pebble));
const creds = async (engine: OpenEngine) => (await engine.read('creds/plain'))?.data as Record<string, string>;

async function atPebble(serialNumber: string): Promise<unknown> {
  const client = httpClient({ caPem: pebble.caPem });
  const url = `${pebble.managementUrl}/cert-status-by-serial/${serialNumber.replaceAll(':', '')}`;
  const answer = await client.send({ url }).finally(() => client.close());
  return readJson(answer, 'the status');
}

describeEngine('acme', new AcmeEngine(), {
  preparedOnce: true,
  prepare: async (engine) => {
    await connect(engine, knot);
    await engine.update('accounts/plain', accountAt(pebble));
    await order(engine, 'contract.example.test');
    await settled(engine);
  },
});

describe('a certificate', () => {
  it('comes for a name and its wildcard, and leaves the zone as it was', async () => {
    const engine = await open();
    await order(engine, 'Shop.example.test,*.shop.example.test');
    await expect(engine.read('creds/plain')).rejects.toMatchObject({ status: 404 });
    await until(engine, (now) => now.order === 'waiting for the authority');
    expect(await knot.texts('_acme-challenge.shop.example.test')).toHaveLength(3);
    expect(await settled(engine)).toMatchObject({ status: 'valid', last_error: '', next_order_by: 'lifetime' });
    const { certificate = '', issuing_ca: issuer = '', private_key: key = '' } = await creds(engine);
    const leaf = new X509Certificate(certificate);
    expect(leaf.subjectAltName?.split(', ').sort()).toEqual(['DNS:*.shop.example.test', 'DNS:shop.example.test']);
    expect(leaf.checkPrivateKey(createPrivateKey(key))).toBe(true);
    expect(leaf.verify(new X509Certificate(issuer).publicKey)).toBe(true);
    expect(await knot.texts('_acme-challenge.shop.example.test')).toEqual(['theirs']);
    expect(await engine.events()).toMatchObject([{ type: 'acme/issued', dataPath: 'creds/plain' }]);
  });

  it('is not ordered again for the same wish, and is given out until that of another wish has come', async () => {
    const engine = await open();
    await order(engine, 'a.example.test,b.example.test', { key_bits: 384 });
    const first = await settled(engine);
    expect((await order(engine, 'b.example.test,a.example.test'))?.data).toEqual(first);
    await engine.update('certificates/plain', { key_type: 'rsa' });
    const { private_key: old = '' } = await creds(engine);
    expect(createPrivateKey(old).asymmetricKeyDetails).toEqual({ namedCurve: 'secp384r1' });
    expect((await settled(engine)).former_serial_numbers).toEqual([first.serial_number]);
    const { private_key: key = '' } = await creds(engine);
    expect(createPrivateKey(key).asymmetricKeyDetails).toMatchObject({ modulusLength: 2048 });
  });

  it('comes when another node takes over after each step', async () => {
    let engine = await open();
    await order(engine, 'moving.example.test');
    for (const stage of ['waiting for DNS', 'waiting for the authority']) {
      await until(engine, (now) => now.order === stage);
      engine = await engine.takenOver();
    }
    expect(await settled(engine)).toMatchObject({ status: 'valid', failures: 0 });
    expect(await knot.texts('_acme-challenge.moving.example.test')).toEqual([]);
  });

  it('is revoked and replaced; so is a former one, and one that nothing follows', async () => {
    const engine = await open();
    await order(engine, 'leak.example.test');
    const { serial_number: first } = await settled(engine);
    await engine.update('revoke/plain', { reason: 'key_compromise' });
    expect(await atPebble(first)).toMatchObject({ Status: 'Revoked', Reason: 1 });
    await expect(engine.read('creds/plain')).rejects.toThrow('was revoked');
    const { serial_number: second } = await settled(engine);
    await engine.update('renew/plain');
    const { serial_number: third } = await settled(engine);
    expect(await atPebble(second)).toMatchObject({ Status: 'Valid' });
    await engine.update('revoke/plain', { serial_number: second.replaceAll(':', '').toUpperCase() });
    expect(await atPebble(second)).toMatchObject({ Status: 'Revoked' });
    expect(await status(engine)).toMatchObject({ status: 'valid', serial_number: third, former_serial_numbers: [] });
    await engine.update('revoke/plain', { reissue: false });
    await engine.update('revoke/plain', { reissue: false });
    expect(await status(engine)).toMatchObject({ status: 'revoked', order: '', next_order_time: '' });
  });

  it('says why the authority refused it, and its record is removed', async () => {
    const engine = await open();
    const blind = await runKnot({ [ZONE]: [] });
    await engine.update('dns-providers/plain', providerAt(blind));
    await order(engine, 'unseen.example.test');
    const after = await settled(engine);
    const left = await blind.texts('_acme-challenge.unseen.example.test').finally(() => blind.program.remove());
    expect(after).toMatchObject({ status: 'failed', failures: 1, next_order_by: 'retry' });
    expect(after.last_error).toMatch(/^the CA rejected the order: unauthorized: .*TXT/);
    expect(left).toEqual([]);
  });

  it.each([
    [{ domains: 'a.*.example.test' }, 'domains: expected names'],
    [{ domains: '192.0.2.1' }, 'domains: expected names'],
    [{ domains: 'bücher.example.test' }, 'in ASCII'],
    [{ domains: '' }, 'domains: expected names'],
    [{ key_type: 'rsa', key_bits: 1024 }, 'key_bits: expected one of 2048'],
    [{ account: 'none' }, 'account: expected one of'],
    [{ dns_provider: 'none' }, 'dns_provider: expected one of'],
  ])('is refused for %j', async (sent, text) => {
    await expect(order(await open(), 'a.example.test', sent)).rejects.toThrow(text);
  });

  it('keeps its account and its provider from being deleted', async () => {
    const engine = await open();
    await order(engine, 'a.example.test');
    await engine.update('dns-providers/second', providerAt(knot));
    await engine.update('certificates/plain', { dns_provider: 'second' });
    await engine.delete('dns-providers/plain');
    await expect(engine.delete('dns-providers/second')).rejects.toThrow('the certificate "plain" uses');
    await expect(engine.delete('accounts/plain')).rejects.toThrow('the certificate "plain" uses');
    await engine.delete('certificates/plain');
    await engine.delete('dns-providers/second');
    await engine.delete('accounts/plain');
    expect([...(await engine.stored()).keys()]).toEqual(['config']);
  });
});

describe('a CNAME', () => {
  it('is followed to where the authority finds the record', async () => {
    const engine = await open();
    await order(engine, 'alias.example.test');
    expect(await settled(engine)).toMatchObject({ status: 'valid' });
    expect(await knot.texts('proofs.example.test')).toEqual([]);
  });

  it('of a wildcard that leads out of the zone gives way to the record', async () => {
    const engine = await open();
    await order(engine, 'wild.example.test,*.wild.example.test');
    expect(await settled(engine)).toMatchObject({ status: 'valid', last_error: '' });
  });

  it('lets a name of another zone be proven', async () => {
    const engine = await open();
    await order(engine, 'www.other.test');
    await until(engine, (now) => now.order === 'waiting for the authority');
    expect(await knot.texts('other.example.test')).toHaveLength(1);
  });

  it.each([
    ['mail.other.test', 'expected a name in example.test, or a CNAME to one'],
    ['away.wild.example.test', 'belongs at away.other.test'],
    ['covered.wild.example.test', 'belongs at balancer.other.test'],
    ['loop.other.test', 'more than 8 CNAMEs'],
  ])('is missed for %s', async (domain, text) => {
    const engine = await open();
    await order(engine, domain);
    expect((await settled(engine)).last_error).toContain(text);
  });
});

describe('a name server of the zone', () => {
  it('is passed over where its address cannot be found', async () => {
    const config = { resolver: knot.address, allowedAddresses: ['10.0.0.0/8'] };
    const found = await serversOf({ zone: 'other.test', checkServers: [] }, config, new AbortController().signal);
    expect(found).toEqual(['10.53.53.53']);
  });
});

describe('an account', () => {
  it('shows no key, keeps none of the binding, and changes its contact at the authority', async () => {
    const engine = await open();
    const before = (await engine.read('accounts/plain'))?.data;
    expect(Object.keys(before ?? {})).toEqual(['directory_url', 'account_url', 'contact', 'eab_key_id', 'ca_bundle']);
    expect((await engine.stored()).get('account/plain')).not.toContain(pebble.binding.key);
    await engine.update('accounts/plain', { contact: 'new@example.test' });
    expect((await engine.read('accounts/plain'))?.data).toEqual({ ...before, contact: ['mailto:new@example.test'] });
    await expect(engine.update('accounts/plain', { contact: 'a<b@c' })).rejects.toThrow('invalidContact');
    await expect(engine.update('accounts/plain', { directory_url: 'https://a.test' })).rejects.toThrow(
      'cannot be changed',
    );
  });

  it.each([
    [{ terms_of_service_agreed: false }, 'terms_of_service_agreed: expected true, once you have read data:'],
    [{ eab_key_id: '', eab_hmac_key: '' }, 'are required by this CA'],
    [{ eab_hmac_key: 'A'.repeat(43) }, 'registering: the CA responded with unauthorized'],
    [{ ca_bundle: '' }, 'unable to get local issuer certificate'],
    [{ ca_bundle: pebble.caPem.repeat(200) }, 'ca_bundle: expected 64 KiB at most'],
    [{ ca_bundle: 'text' }, 'ca_bundle: expected certificates'],
    [{ directory_url: 'http://ca.example.test/dir' }, 'directory_url: expected an https URL'],
  ])('is not made with %j', async (sent, text) => {
    const engine = await open();
    await expect(engine.update('accounts/new', { ...accountAt(pebble), ...sent })).rejects.toThrow(text);
    expect(await engine.list('accounts')).toEqual(['plain']);
  });
});

describe('private addresses', () => {
  const byName = (text: string): string => text.replace('127.0.0.1', 'localhost');

  it.each([
    ['accounts/a', accountAt(pebble), 'directory_url: 127.0.0.1 is a private address'],
    ['accounts/a', { directory_url: byName(pebble.directoryUrl) }, 'no public address was found for localhost'],
    ['accounts/a', { directory_url: 'https://[::ffff:10.0.0.1]/' }, 'is a private address'],
    ['config', { dns_resolver: '10.0.0.53' }, 'dns_resolver: 10.0.0.53 is a private address'],
    ['dns-providers/a', providerAt(knot), 'check_servers: 127.0.0.1 is a private address'],
    ['dns-providers/a', { ...providerAt(knot), check_servers: '' }, 'server: 127.0.0.1 is a private address'],
  ])('are refused at %s until they are allowed', async (path, sent, text) => {
    await expect((await openEngine(new AcmeEngine())).update(path, sent)).rejects.toThrow(text);
  });

  it.each([
    [knot.address, 'server: 127.0.0.1 is a private address'],
    [byName(knot.address), 'no public address was found for localhost'],
  ])('are not called at %s once they are allowed no more', async (server, text) => {
    const engine = await open();
    await engine.update('dns-providers/plain', { ...providerAt(knot), server });
    await engine.update('config', { allowed_internal_addresses: '', dns_resolver: '' });
    await order(engine, 'a.example.test');
    expect((await settled(engine)).last_error).toContain(text);
  });
});
