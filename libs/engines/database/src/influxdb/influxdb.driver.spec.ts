import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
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
    authority = await TestAuthority.create();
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
    await expect(engine.read('creds/taken')).rejects.toThrow('there is a user of that name already');
    expect(server.ask('SHOW USERS')).toContain('"steward"');
  });

  it('changes its own password, and those of static roles', async () => {
    server.ask(`CREATE USER keeper WITH PASSWORD 'k' WITH ALL PRIVILEGES; CREATE USER clerk WITH PASSWORD 'c'`);
    await engine.update('config/own', { ...connection(), username: 'keeper', password: 'k' });
    await engine.update('rotate-root/own');
    expect(askAs({ username: 'keeper', password: 'k' }, 'SHOW USERS')).toContain('authorization failed');
    await engine.update('static-roles/clerk', { db_name: 'own', username: 'clerk', rotation_period: '1h' });
    expect(askAs((await engine.read('static-creds/clerk'))?.data, 'SHOW DATABASES')).toContain('"results"');
  });

  it('judges the certificate of the server, and sends the stored password to no other', async () => {
    const bare = { ...place(), ...INFLUXDB_ADMIN };
    await expect(engine.update('config/new', { ...bare, tls: true })).rejects.toThrow(/certificate/);
    await engine.update('config/careless', { ...bare, tls: true, insecure_tls: true });
    const { certFile, keyFile } = await authority.issue('client');
    const issued = [certFile, keyFile, authority.caFile].map((file) => readFileSync(file, 'utf8')).join('\n');
    await engine.update('config/issued', { ...bare, pem_bundle: issued });
    expect(JSON.stringify(await engine.read('config/issued'))).not.toContain('BEGIN');
    await expect(engine.update('config/series', { insecure_tls: true })).rejects.toThrow('password: expected again');
  });

  it.each([
    [{ host: '' }, 'host cannot be empty'],
    [{ username: '' }, 'username cannot be empty'],
    [{ password: 'wrong' }, 'does not let "steward" in'],
    [{ port: 1 }, 'ECONNREFUSED'],
    [{ pem_bundle: 'words' }, 'pem_bundle: expected a certificate in PEM'],
    [{ pem_json: '{}' }, 'pem_json: expected pem_bundle in its place'],
  ])('says what is wrong with %j', async (fields, message) => {
    const written = engine.update('config/new', { ...connection(), ...fields });
    await expect(written).rejects.toMatchObject({ status: 400, message: expect.stringContaining(message) as string });
  });

  it('takes no page of a proxy for an answer', async () => {
    const proxy = createServer((_, response) => response.end('{"results":[]}')).listen(0, '127.0.0.1');
    await once(proxy, 'listening');
    const { port } = proxy.address() as AddressInfo;
    const written = engine.update('config/new', { ...place(), ...INFLUXDB_ADMIN, port });
    await expect(written.finally(() => proxy.close())).rejects.toThrow('is not that of InfluxDB');
  });
});
