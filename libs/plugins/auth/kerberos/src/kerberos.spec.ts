import { describeEngine, freePort, openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { SLAPD_ADMIN, runSlapd } from '@coffer/testing/databases';
import type { RunningSlapd } from '@coffer/testing/databases';
import { der } from '@coffer/x509';
import { KerberosMethod } from './kerberos.engine.ts';
import { SPNEGO } from './negotiate-token.ts';
import { FORMER_KEY, KEYTAB, REALM, SERVICE_KEY, keytabEntry, keytabOf, ticketFor } from './realm.fixture.ts';
import type { TicketParts } from './realm.fixture.ts';
import { negotiateHeader } from './write-request.ts';

const LDIF = `dn: dc=example,dc=com
objectClass: dcObject
objectClass: organization
dc: example
o: Example

dn: uid=ann,dc=example,dc=com
objectClass: inetOrgPerson
uid: ann
cn: Ann
sn: Berg

dn: uid=zoe,dc=example,dc=com
objectClass: inetOrgPerson
uid: zoe
cn: Zoe
sn: Ek

dn: cn=Research/100%,dc=example,dc=com
objectClass: groupOfNames
cn: Research/100%
member: uid=zoe,dc=example,dc=com

dn: cn=engineers,dc=example,dc=com
objectClass: groupOfNames
cn: engineers
member: uid=ann,dc=example,dc=com
`;

let slapd: RunningSlapd;
const engines: OpenEngine[] = [];

beforeAll(async () => {
  slapd = await runSlapd({ ldif: LDIF });
});
afterAll(() => slapd.program.remove());
afterEach(async () => {
  for (const engine of engines.splice(0)) await engine.close();
});

const service = { keytab: KEYTAB.toString('base64'), service_account: 'HTTP/coffer.example.com' };
const directory = { userdn: 'dc=example,dc=com', userattr: 'uid', groupdn: 'dc=example,dc=com' };

describeEngine('kerberos', new KerberosMethod(), {
  kind: 'auth',
  prepare: async (engine) => {
    await engine.update('config', service);
    await engine.update('config/ldap', { url: `ldap://127.0.0.1:${String(await freePort())}` });
  },
});

async function open(
  config: Readonly<Record<string, unknown>> = {},
  people: Readonly<Record<string, unknown>> = {},
): Promise<OpenEngine> {
  const engine = await openEngine(new KerberosMethod(), { kind: 'auth' });
  engines.push(engine);
  await engine.update('config', { ...service, ...config });
  await engine.update('config/ldap', {
    url: `ldap://127.0.0.1:${String(slapd.port)}`,
    binddn: SLAPD_ADMIN.dn,
    bindpass: SLAPD_ADMIN.password,
    ...directory,
    ...people,
  });
  await engine.update('groups/engineers', { policies: 'build' });
  return engine;
}

const header = (engine: OpenEngine, parts?: TicketParts, offMs = 0): string => {
  const nowMs = engine.clock.nowMs();
  return negotiateHeader(ticketFor(nowMs, parts), nowMs + offMs, 0);
};

const login = (
  engine: OpenEngine,
  parts?: TicketParts,
  remoteAddress = '127.0.0.1',
): ReturnType<OpenEngine['update']> =>
  engine.update('login', {}, { remoteAddress, headers: { authorization: header(engine, parts) } });

describe('a login', () => {
  it('gives the policies of the groups that the directory has for the user', async () => {
    const engine = await open({}, { token_policies: 'all', token_ttl: '1h' });
    expect((await login(engine))?.login).toMatchObject({
      displayName: 'ann',
      policies: ['all', 'build'],
      metadata: { user: 'ann', domain: REALM },
      alias: { name: 'ann' },
      renewable: false,
      parameters: { ttlSeconds: 3600 },
    });
  });

  it('takes the token in its body, too', async () => {
    const engine = await open();
    const answer = await engine.update('login', { authorization: header(engine) });
    expect(answer?.login?.displayName).toBe('ann');
  });

  it('names the groups of the directory only where it is told to', async () => {
    expect((await login(await open()))?.login).not.toHaveProperty('groupAliases');
    const engine = await open({ add_group_aliases: true });
    expect((await login(engine))?.login?.groupAliases).toEqual(['engineers']);
  });

  it('looks for ann/admin as ann only where it is told to', async () => {
    const user = ['ann', 'admin'];
    await expect(login(await open(), { user })).rejects.toThrow('unable to get user binddn');
    const engine = await open({ remove_instance_name: true, service_account: 'HTTP' });
    expect((await login(engine, { user }))?.login).toMatchObject({ displayName: 'ann/admin', policies: ['build'] });
  });

  it('knows a user by one name, whatever the spelling that the realm took', async () => {
    const user = ['ANN'];
    const alias = { name: 'ann' };
    expect((await login(await open(), { user }))?.login).toMatchObject({ alias, policies: ['build'] });
    const exact = await login(await open({}, { case_sensitive_names: true }), { user });
    expect(exact?.login?.alias?.name).toBe('ANN');
  });

  it('gives what groups give whose names have slashes', async () => {
    const engine = await open();
    await engine.update('groups/Research/100%', { policies: 'science' });
    expect((await engine.read('groups/Research/100%'))?.data).toEqual({ policies: ['science'] });
    expect((await login(engine, { user: ['zoe'] }))?.login?.policies).toEqual(['science']);
  });

  it('takes tickets for a former key as long as the keytab has it', async () => {
    const former = { key: FORMER_KEY, version: 2 };
    expect((await login(await open(), former))?.login?.displayName).toBe('ann');
    const keytab = keytabOf(keytabEntry(['HTTP', 'coffer.example.com'], 3, SERVICE_KEY)).toString('base64');
    await expect(login(await open({ keytab }), former)).rejects.toThrow('KRB_AP_ERR_NOKEY');
  });

  it('says how to log in', async () => {
    const engine = await open();
    const raw = { status: 401, headers: { 'www-authenticate': 'Negotiate' } };
    await expect(engine.read('login')).rejects.toMatchObject({ raw, message: 'authentication required' });
    await expect(engine.update('login')).rejects.toMatchObject({ raw });
    await expect(engine.update('login', { authorization: 'Basic YTpi' })).rejects.toMatchObject({ raw });
  });

  it('wants both configurations', async () => {
    const engine = await openEngine(new KerberosMethod(), { kind: 'auth' });
    engines.push(engine);
    await expect(engine.update('login')).rejects.toMatchObject({
      status: 500,
      message: 'backend kerberos not configured',
    });
    await engine.update('config', service);
    await expect(engine.update('login')).rejects.toThrow('ldap backend not configured');
  });
});

describe('a ticket', () => {
  it('is taken once with the same authenticator, on each node of a cluster', async () => {
    const engine = await open();
    const authorization = header(engine);
    const both = await Promise.allSettled([1, 2].map(() => engine.update('login', { authorization })));
    expect(both.filter(({ status }) => status === 'fulfilled')).toHaveLength(1);
    const next = await engine.takenOver();
    engines.push(next);
    await expect(next.update('login', { authorization })).rejects.toThrow('KRB_AP_ERR_REPEAT');
    expect((await login(next))?.login?.displayName).toBe('ann');
  });

  it('leaves nothing behind once its authenticator is too old', async () => {
    const engine = await open();
    const proofs = async (): Promise<number> =>
      [...(await engine.stored()).keys()].filter((key) => key.startsWith('proof/')).length;
    const authorization = header(engine);
    await engine.update('login', { authorization });
    expect(await proofs()).toBe(1);
    await engine.clock.advance(601_000);
    await engine.round();
    expect(await proofs()).toBe(0);
    await expect(engine.update('login', { authorization })).rejects.toThrow('KRB_AP_ERR_SKEW');
  });

  it.each<[string, (nowMs: number) => TicketParts]>([
    ['KRB_AP_ERR_TKT_EXPIRED', (nowMs) => ({ endMs: nowMs - 301_000 })],
    ['KRB_AP_ERR_TKT_NYV', (nowMs) => ({ startMs: nowMs + 301_000 })],
    ['KRB_AP_ERR_TKT_NYV', () => ({ flags: [7] })],
    ['KRB_AP_ERR_NOKEY', () => ({ version: 4 })],
    ['integrity check failed', () => ({ key: { type: 18, value: Buffer.alloc(32, 1) } })],
    ['KRB_AP_ERR_BADADDR', () => ({ addresses: [Buffer.of(10, 0, 0, 1)] })],
    ['invalid client principal', () => ({ user: ['WELLKNOWN', 'ANONYMOUS'] })],
    ['invalid client principal', () => ({ user: ['ann/admin'] })],
    ['invalid client principal', () => ({ user: ['ann\uff0fadmin'] })],
    ['invalid client principal', () => ({ user: [] })],
    ['differs from the realm of the service', () => ({ realm: 'OTHER.COM' })],
  ])('is refused with %s', async (reason, partsAt) => {
    const engine = await open();
    await expect(login(engine, partsAt(engine.clock.nowMs()))).rejects.toThrow(reason);
  });

  it('is good at its addresses', async () => {
    const engine = await open();
    const addresses = [Buffer.of(10, 0, 0, 1), Buffer.from('20010db8000000000000000000000001', 'hex')];
    for (const address of ['10.0.0.1', '2001:db8::1'])
      expect((await login(engine, { addresses }, address))?.login?.displayName).toBe('ann');
  });

  it('is good within five minutes of its authenticator', async () => {
    const engine = await open();
    const at = (offMs: number): ReturnType<OpenEngine['update']> =>
      engine.update('login', { authorization: header(engine, {}, offMs) });
    expect((await at(-299_000))?.login?.displayName).toBe('ann');
    for (const offMs of [-302_000, 302_000]) await expect(at(offMs)).rejects.toThrow('KRB_AP_ERR_SKEW');
  });

  it('may come from the realm that the directory is for, by ways that somebody has checked', async () => {
    const engine = await open({}, { upndomain: 'OTHER.COM', userfilter: '(uid=ann)' });
    const realm = 'OTHER.COM';
    expect((await login(engine, { realm }))?.login?.metadata.domain).toBe(realm);
    await expect(login(engine, { realm, way: 'BETWEEN.COM' })).rejects.toThrow('KRB_AP_ERR_ILL_CR_TKT');
    expect((await login(engine, { realm, way: 'BETWEEN.COM', flags: [12] }))?.login?.displayName).toBe('ann');
    await expect(login(engine)).rejects.toThrow("doesn't match LDAP upndomain");
  });

  it('that somebody else asked for is refused', async () => {
    const engine = await open();
    const nowMs = engine.clock.nowMs();
    const authorization = negotiateHeader({ ...ticketFor(nowMs), parts: ['bob'] }, nowMs, 0);
    await expect(engine.update('login', { authorization })).rejects.toThrow('KRB_AP_ERR_BADMATCH');
  });

  it('with any byte changed lets nobody in, and harms nobody', async () => {
    const engine = await open();
    const token = Buffer.from(header(engine).slice('Negotiate '.length), 'base64');
    const outcomes = new Set<unknown>();
    for (let at = 0; at < token.length; at += 3) {
      const changed = Buffer.from(token);
      changed[at] = (changed[at] ?? 0) ^ 0x41;
      const authorization = `Negotiate ${changed.toString('base64')}`;
      const refused = await engine.update('login', { authorization }).catch((error: unknown) => error);
      outcomes.add((refused as { raw?: { status: number } }).raw?.status);
    }
    // Some bytes mean nothing: names beside the ticket, flags.
    outcomes.delete(undefined);
    expect([...outcomes]).toEqual([401]);
  });

  it('of many small parts, or of a long text, is refused without reading it', async () => {
    const engine = await open();
    const parts = der.sequence(Buffer.alloc(40_000, Buffer.of(5, 0)));
    const token = der.application(0, SPNEGO, der.explicit(0, parts)).toString('base64');
    const refused = (authorization: string): Promise<unknown> => engine.update('login', { authorization });
    await expect(refused(`Negotiate ${token}`)).rejects.toThrow('too many elements');
    await expect(refused(`Negotiate ${'A'.repeat(70_000)}`)).rejects.toThrow('too long');
  });

  it.each(['1.3.6.1.4.1.311.2.2.10', '1.2.840.113554.1.2.2'])('is no token of another kind: %s', async (kind) => {
    const engine = await open();
    const authorization = `Negotiate ${der.application(0, der.objectId(kind), Buffer.of(3, 0)).toString('base64')}`;
    await expect(engine.update('login', { authorization })).rejects.toThrow(
      /no Kerberos ticket|contains no Kerberos AP-REQ/,
    );
  });
});

describe('the configuration', () => {
  it('shows no key, and takes base64 with broken lines', async () => {
    const engine = await open({ keytab: service.keytab.replaceAll(/.{76}/g, '$&\n') });
    const data = { service_account: 'HTTP/coffer.example.com', add_group_aliases: false, remove_instance_name: false };
    expect((await engine.read('config'))?.data).toEqual(data);
    expect((await login(engine))?.login?.displayName).toBe('ann');
    expect((await engine.read('config/ldap'))?.data).not.toHaveProperty('bindpass');
  });

  it.each([
    [{ keytab: '' }, 'data does not contain keytab'],
    [{ service_account: '' }, 'data does not contain service_account'],
    [{ keytab: 'words' }, 'invalid keytab: illegal base64 data at input byte 4'],
    [{ keytab: 'BAI=' }, 'invalid keytab: invalid keytab data. First byte does not equal 5'],
  ])('%j is refused', async (config, reason) => {
    await expect(open(config)).rejects.toMatchObject({ code: 'bad-request', message: reason });
  });
});
