/** What each provider promises: against the name server Knot, and moto for Route 53. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { CreateHostedZoneCommand, ListResourceRecordSetsCommand, Route53Client } from '@aws-sdk/client-route-53';
import { openEngine } from '@coffer/testing';
import { runKnot, runMoto } from '@coffer/testing/databases';
import { AcmeEngine } from '../acme.engine.ts';
import { providers } from '../records.ts';
import { providerOf } from '../txt-records.ts';
import { ZONE, connect, providerAt } from '../world.fixture.ts';
import type { DnsProvider } from './dns-provider.ts';

const [knot, moto] = await Promise.all([runKnot({ [ZONE]: [] }), runMoto()]);
const credentials = { accessKeyId: 'id', secretAccessKey: 'secret' };
const aws = new Route53Client({ endpoint: moto.url, region: 'us-east-1', credentials });
const made = await aws.send(new CreateHostedZoneCommand({ Name: `${ZONE}.`, CallerReference: 'test' }));
const HostedZoneId = made.HostedZone?.Id;
afterAll(async () => {
  aws.destroy();
  await Promise.all([knot.program.remove(), moto.program.remove()]);
});

const { signal } = new AbortController();
const access = { access_key: 'id', secret_key: 'secret', endpoint: moto.url };
const ROUTE53 = { type: 'route53', zone: ZONE, hosted_zone_id: HostedZoneId, ...access };

async function provider(sent: Record<string, unknown>, allowed = '127.0.0.0/8'): Promise<DnsProvider> {
  const engine = await openEngine(new AcmeEngine());
  await connect(engine, knot);
  await engine.update('dns-providers/p', sent);
  await engine.update('config', { allowed_internal_addresses: allowed, dns_resolver: '' });
  const settings = await providers.get(engine.mount.view, 'p');
  if (!settings) throw new Error('the provider was not stored');
  return providerOf(engine.mount, settings);
}

async function textsAtAws(name: string): Promise<readonly string[]> {
  const { ResourceRecordSets: sets = [] } = await aws.send(new ListResourceRecordSetsCommand({ HostedZoneId }));
  const records = sets.filter(({ Name }) => Name === `${name}.`).flatMap((set) => set.ResourceRecords ?? []);
  return records.map(({ Value = '' }) => JSON.parse(Value) as string);
}

describe.each([
  ['rfc2136', providerAt(knot), (name: string) => knot.texts(name)],
  [
    'rfc2136 with SHA-512',
    { ...providerAt(knot), tsig_secret: `${knot.secret}\n`, tsig_key_name: 'SHA512.', tsig_algorithm: 'hmac-sha512' },
    (name: string) => knot.texts(name),
  ],
  ['route53', ROUTE53, textsAtAws],
])('%s', (_kind, sent, texts) => {
  it('adds and removes values, twice if asked, and leaves the others', async () => {
    const dns = await provider(sent);
    const [a, b] = ['_acme-challenge.a.example.test', '_acme-challenge.b.example.test'];
    const theirs = [{ name: b, value: 'theirs' }];
    const ours = [a, a, b].map((name, at) => ({ name, value: `ours${String(at)}` }));
    const all = async () => [[...(await texts(a))].sort(), [...(await texts(b))].sort()].map(String);
    await dns.check(signal);
    for (const records of [theirs, ours, ours]) await dns.add(records, signal);
    expect(await all()).toEqual(['ours0,ours1', 'ours2,theirs']);
    for (const records of [ours, ours]) await dns.remove(records, signal);
    expect(await all()).toEqual(['', 'theirs']);
    await dns.remove(theirs, signal);
    expect(await all()).toEqual(['', '']);
  });
});

describe('a check', () => {
  it.each([
    [{ ...providerAt(knot), tsig_secret: 'A'.repeat(44) }, 'BADSIG: tsig_secret'],
    [{ ...providerAt(knot), tsig_key_name: 'other' }, 'BADKEY'],
    [{ ...providerAt(knot), zone: 'other.test' }, 'NOTAUTH'],
    [{ ...ROUTE53, hosted_zone_id: 'Z0' }, 'NoSuchHostedZone'],
    [{ ...ROUTE53, zone: 'other.test' }, 'is the zone "example.test": expected other.test'],
  ])('finds what is wrong (%#)', async (sent, text) => {
    const refusal = { status: 400, message: expect.stringContaining(text) as unknown };
    await expect((await provider(sent)).check(signal)).rejects.toMatchObject(refusal);
  });

  it.each<[string, (request: Buffer) => Buffer]>([
    ['is not signed with the TSIG key', () => Buffer.from([0, 12, 0, 0, 0xa8, ...Array<number>(9).fill(0)])],
    ['is not signed with the TSIG key', (request) => request],
    ['is not a DNS message', () => Buffer.from([0, 3, 1, 2, 3])],
    ['closed without a response', () => Buffer.from([0, 9, 1])],
  ])('takes no answer that %s (%#)', async (text, answer) => {
    const server = createServer((socket) => socket.once('data', (sent: Buffer) => socket.end(answer(sent))));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const dns = await provider({
      ...providerAt(knot),
      server: `127.0.0.1:${String((server.address() as AddressInfo).port)}`,
    });
    const failure = { status: 500, message: expect.stringContaining(text) as unknown };
    await expect(dns.check(signal).finally(() => server.close())).rejects.toMatchObject(failure);
  });
});

describe('Route 53', () => {
  it.each([
    [moto.url, 'endpoint: 127.0.0.1 is a private address'],
    [moto.url.replace('127.0.0.1', 'localhost'), 'no public address was found for localhost'],
  ])('is not asked at a private endpoint that is not allowed (%#)', async (endpoint, text) => {
    await expect((await provider({ ...ROUTE53, endpoint }, '')).check(signal)).rejects.toThrow(text);
  });

  it('gets no credentials of the node in a namespace', async () => {
    const engine = await openEngine(new AcmeEngine(), { system: { nodeIdentity: () => 'never' } });
    const sent = { type: 'route53', zone: ZONE, hosted_zone_id: 'Z1' };
    await expect(engine.update('dns-providers/p', sent)).rejects.toThrow('required in a namespace');
  });
});
