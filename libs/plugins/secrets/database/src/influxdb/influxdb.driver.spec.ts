import { once } from 'node:events';
import { readFileSync, rmSync, symlinkSync } from 'node:fs';
import { createServer } from 'node:http';
import type { RequestListener } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo, Server } from 'node:net';
import { join } from 'node:path';
import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { INFLUXDB_ADMIN, TestAuthority, runInfluxdb } from '@coffer/testing/databases';
import type { RunningInfluxdb } from '@coffer/testing/databases';
import { DatabaseEngine } from '../database.engine.ts';

const CREATE = `CREATE USER "{{username}}" WITH PASSWORD '{{password}}';`;

describe('the database engine on InfluxDB', () => {
  let authority: TestAuthority;
  let server: RunningInfluxdb;
  let engine: OpenEngine;
  const place = () => ({ plugin_name: 'influxdb-database-plugin', host: '127.0.0.1', port: server.port });
  const caPem = (): string => readFileSync(authority.caFile, 'utf8');
  const connection = () => ({ ...place(), allowed_roles: '*', pem_bundle: caPem(), ...INFLUXDB_ADMIN });
  const askAs = (user: Readonly<Record<string, unknown>> | undefined, query: string): string =>
    server.ask(query, { username: String(user?.username), password: String(user?.password) });

  beforeAll(async () => {
    authority = await TestAuthority.intermediate();
    server = await runInfluxdb(await authority.issue('influxdb'));
    engine = await openEngine(new DatabaseEngine());
    await engine.update('config/series', connection());
  });
  afterAll(async () => {
    await engine.close();
    await server.program.remove();
    authority.remove();
  });

  it('makes users who may do what the role grants, until their lease ends', async () => {
    const statements = `${CREATE} GRANT READ ON "metrics" TO "{{username}}";`;
    await engine.update('roles/my-reader', { db_name: 'series', creation_statements: statements });
    const answer = await engine.read('creds/my-reader', {}, { caller: { displayName: `Ann" o` } });
    expect(answer?.data?.username).toMatch(/^v_ann_ o_my_reader_[0-9a-z]{20}_\d{10}$/);
    expect(askAs(answer?.data, 'SHOW DATABASES')).toContain('"metrics"');
    expect(askAs(answer?.data, 'SHOW USERS')).toContain('requires admin privilege');
    await engine.revoke(answer);
    expect(askAs(answer?.data, 'SHOW DATABASES')).toContain('authorization failed');
  });

  it('leaves no user behind whose grant fails, and takes none away that was there', async () => {
    const statements = `${CREATE} GRANT READ ON "metrics" TO "nobody"`;
    await engine.update('roles/half', { db_name: 'series', creation_statements: statements });
    await expect(engine.read('creds/half')).rejects.toMatchObject({ status: 400, message: 'user not found' });
    expect(server.ask('SHOW USERS')).not.toContain('_half_');
    await engine.update('config/taken', { ...connection(), username_template: 'steward' });
    await engine.update('roles/taken', { db_name: 'taken' });
    await expect(engine.read('creds/taken')).rejects.toThrow('that user already exists');
    expect(server.ask('SHOW USERS')).toContain('"steward"');
  });

  it('runs the rollback_statements of a user whose grant fails, and drops the user whatever they do', async () => {
    await engine.update('roles/undone', {
      db_name: 'series',
      creation_statements: `${CREATE} CREATE DATABASE "{{username}}"; GRANT READ ON "metrics" TO "nobody"`,
      rollback_statements: 'DROP DATABASE "{{username}}"; DROP CONTINUOUS QUERY "no" ON "nowhere"; DROP USER "nobody"',
    });
    await expect(engine.read('creds/undone')).rejects.toThrow('user not found; rollback_statements failed, too');
    expect(server.ask('SHOW DATABASES; SHOW USERS')).not.toContain('_undone_');
  });

  it('takes a full disk for a fault that goes away', async () => {
    await engine.update('roles/plain', { db_name: 'series' });
    const answer = await engine.read('creds/plain');
    const written = join(server.program.folder, 'meta', 'meta.dbtmp');
    symlinkSync('/dev/full', written);
    const failure = { status: 500, message: expect.stringContaining('no space left on device') as string };
    await expect(engine.revoke(answer).finally(() => rmSync(written))).rejects.toMatchObject(failure);
    await engine.revoke(answer);
  });

  it('refuses a connection whose user could make no others', async () => {
    server.ask(`CREATE USER guest WITH PASSWORD 'guest-pw'`);
    const guest = { ...connection(), username: 'guest', password: 'guest-pw' };
    await expect(engine.update('config/guest', guest)).rejects.toThrow('requires admin privilege');
    await engine.update('config/guest', { ...guest, verify_connection: false });
    await expect(engine.update('check/guest')).rejects.toThrow('requires admin privilege');
  });

  it('lets administrators change their own passwords, by a connection without a user', async () => {
    server.ask(`CREATE USER alone WITH PASSWORD 'alone-pw' WITH ALL PRIVILEGES`);
    await engine.update('config/self', { ...place(), allowed_roles: '*', pem_bundle: caPem(), self_managed: true });
    const role = { db_name: 'self', username: 'alone', password: 'alone-pw', rotation_period: '1h' };
    await engine.update('static-roles/alone', role);
    expect(askAs(role, 'SHOW USERS')).toContain('authorization failed');
    expect(askAs((await engine.read('static-creds/alone'))?.data, 'SHOW USERS')).toContain('"alone"');
  });

  it('changes its own password, and those of static roles', async () => {
    server.ask(`CREATE USER keeper WITH PASSWORD 'k' WITH ALL PRIVILEGES; CREATE USER clerk WITH PASSWORD 'c'`);
    await engine.update('config/own', { ...connection(), username: 'keeper', password: 'k' });
    await engine.update('rotate-root/own');
    expect(askAs({ username: 'keeper', password: 'k' }, 'SHOW USERS')).toContain('authorization failed');
    await engine.update('static-roles/clerk', { db_name: 'own', username: 'clerk', rotation_period: '1h' });
    const first = (await engine.read('static-creds/clerk'))?.data;
    server.ask(`CREATE USER twin WITH PASSWORD 't'`);
    await engine.update('static-roles/clerk', { alternate_username: 'twin' });
    await engine.update('rotate-role/clerk');
    const second = (await engine.read('static-creds/clerk'))?.data;
    expect(second?.username).toBe('twin');
    for (const login of [first, second]) expect(askAs(login, 'SHOW DATABASES')).toContain('"results"');
  });

  it('judges the certificate of the server, and sends the stored password to no other', async () => {
    const bare = { ...place(), ...INFLUXDB_ADMIN };
    await expect(engine.update('config/new', { ...bare, tls: true })).rejects.toThrow(/certificate/);
    await engine.update('config/careless', { ...bare, tls: true, insecure_tls: true });
    const { certFile, keyFile } = await authority.issue('client');
    const own = [certFile, keyFile].map((file) => readFileSync(file, 'utf8')).join('\n');
    await engine.update('config/issued', { ...bare, pem_bundle: `${own}\n${caPem()}` });
    await engine.update('config/apart', { ...bare, pem_bundle: own, ca_cert: caPem() });
    await engine.update('config/json', {
      ...bare,
      pem_json: JSON.stringify({ ca_chain: [caPem()] }),
      connect_timeout: 5,
    });
    expect((await engine.read('config/json'))?.data).toMatchObject({ connection_details: { connect_timeout: 5 } });
    expect(JSON.stringify(await engine.read('config/issued'))).not.toContain('BEGIN');
    await expect(engine.update('config/series', { insecure_tls: true })).rejects.toThrow('password must be sent again');
  });

  it.each([
    [{ host: '' }, 'host cannot be empty'],
    [{ username: '' }, 'username cannot be empty'],
    [{ password: 'wrong' }, 'authentication failed for user "steward"'],
    [{ port: 1 }, 'ECONNREFUSED'],
    [{ pem_bundle: 'words' }, 'pem_bundle: expected a certificate in PEM'],
    [{ pem_json: '{}' }, 'pem_json: expected a certificate in PEM'],
    [{ pem_json: '{' }, 'pem_json: expected JSON'],
    [{ tls_min_version: 'ssl3' }, 'tls_min_version: expected tls10, tls11, tls12 or tls13'],
    [{ connect_timeout: 'soon' }, 'connect_timeout: expected a duration'],
  ])('says what is wrong with %j', async (fields, message) => {
    const written = engine.update('config/new', { ...connection(), ...fields });
    await expect(written).rejects.toMatchObject({ status: 400, message: expect.stringContaining(message) as string });
  });

  /** Writes a connection to a server that is no InfluxDB. */
  async function connectTo(other: Server, fields: Readonly<Record<string, unknown>> = {}): Promise<unknown> {
    await once(other.listen(0, '127.0.0.1'), 'listening');
    const { port } = other.address() as AddressInfo;
    return engine
      .update('config/other', { ...place(), ...INFLUXDB_ADMIN, port, ...fields })
      .finally(() => other.close());
  }
  const page: RequestListener = (_, response) => response.end('{"results":[]}');

  it('takes no page of a proxy for an answer', async () => {
    await expect(connectTo(createServer(page))).rejects.toThrow('does not look like InfluxDB');
  });

  it('tells nobody its own password that a server repeats', async () => {
    const echo = createServer(({ headers: { authorization = '' } }, response) => {
      const error = `${authorization} is ${atob(authorization.slice('Basic '.length))}`;
      response.writeHead(403, { 'x-influxdb-version': '1' }).end(JSON.stringify({ error }));
    });
    await expect(connectTo(echo)).rejects.toThrow('Basic [password] is steward:[password]');
  });

  it('waits no longer than connect_timeout', async () => {
    await expect(connectTo(createServer(), { connect_timeout: '1s' })).rejects.toThrow('no response within 1 s');
  });

  it('speaks no older TLS than tls_min_version', async () => {
    const { certFile, keyFile } = (await authority.issue('old')).issuedFor(undefined);
    const tls = { cert: readFileSync(certFile), key: readFileSync(keyFile), maxVersion: 'TLSv1.2' } as const;
    const by = (version: string) =>
      connectTo(createSecureServer(tls, page), { pem_bundle: caPem(), tls_min_version: version });
    await expect(by('tls12')).rejects.toThrow('does not look like InfluxDB');
    await expect(by('tls13')).rejects.toThrow('protocol version');
  });
});
