import { readFileSync } from 'node:fs';
import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { TestAuthority } from '@coffer/testing/databases';
import type { CertificateFiles, RunningPostgresql } from '@coffer/testing/databases';
import pg from 'pg';
import { DatabaseEngine } from '../database.engine.ts';
import { CREATE } from '../engine-world.fixture.ts';
import { closeClient, openClient } from './open-client.ts';
import { STEWARD, letsIn, settingsFor, startNewestPostgresql } from './postgresql.fixture.ts';

let ca: TestAuthority;
let files: CertificateFiles;
let server: RunningPostgresql;
let engine: OpenEngine;
let names = 0;

const at = (parameters = '', host = '127.0.0.1'): string =>
  `postgresql://{{username}}:{{password}}@${host}:${String(server.port)}/postgres?${parameters}`;
const connect = (connection_url: string, more: object = {}, name = `c${String(++names)}`) =>
  engine.update(`config/${name}`, { plugin_name: 'postgresql-database-plugin', connection_url, ...STEWARD, ...more });

async function asSuperuser(sql: string, database = 'postgres'): Promise<readonly unknown[]> {
  const client = new pg.Client({ host: '127.0.0.1', port: server.port, user: 'coffer', database });
  await client.connect();
  return (await client.query<object>(sql).finally(() => client.end())).rows;
}

beforeAll(async () => {
  ca = await TestAuthority.intermediate();
  const issued = await ca.issue('server');
  files = issued;
  server = await startNewestPostgresql(issued);
  engine = await openEngine(new DatabaseEngine());
});
afterAll(async () => {
  await engine.close();
  await server.program.remove();
  ca.remove();
});

describe('revocation without a superuser', () => {
  beforeAll(async () => {
    server.run('CREATE DATABASE other OWNER steward');
    server.run(`ALTER DATABASE postgres OWNER TO steward; CREATE TABLE admins_only (a int, b int);
      CREATE TABLE partly (a int, b int); GRANT SELECT (a) ON partly TO steward WITH GRANT OPTION;
      CREATE FOREIGN DATA WRAPPER wrapper; CREATE SERVER remote FOREIGN DATA WRAPPER wrapper;
      GRANT USAGE ON FOREIGN DATA WRAPPER wrapper TO steward WITH GRANT OPTION;
      GRANT USAGE ON FOREIGN SERVER remote TO steward WITH GRANT OPTION;
      GRANT USAGE ON LANGUAGE plpgsql TO steward WITH GRANT OPTION;
      GRANT CREATE ON TABLESPACE pg_default TO steward WITH GRANT OPTION;
      GRANT SET ON PARAMETER log_statement TO steward WITH GRANT OPTION;
      SET ROLE steward; CREATE ROLE bystander; CREATE TABLE t (a serial); CREATE TABLE "T;2" (a int); CREATE SCHEMA "S 1";
      CREATE PROCEDURE p(int) LANGUAGE sql AS ''; CREATE FUNCTION f(text) RETURNS int RETURN 1;
      CREATE TYPE mood AS ENUM ('ok'); CREATE DOMAIN positive AS int; SELECT lo_create(4711);
      CREATE POLICY shared ON t TO bystander USING (true)`);
    await connect(at(), { allowed_roles: '*' }, 'pg');
  });

  async function issue(statements: string) {
    const role = `r${String(++names)}`;
    await engine.update(`roles/${role}`, { db_name: 'pg', creation_statements: `${CREATE}; ${statements}` });
    const lease = await engine.read(`creds/${role}`);
    return { lease, name: String(lease?.data?.username) };
  }
  const roleNamed = (name: string) => asSuperuser(`SELECT FROM pg_roles WHERE rolname = '${name}'`);

  it.each([
    'GRANT SELECT ON t, "T;2"',
    'GRANT SELECT (a) ON partly',
    'GRANT USAGE ON SEQUENCE t_a_seq',
    'GRANT USAGE ON SCHEMA "S 1"',
    'GRANT EXECUTE ON PROCEDURE p',
    'GRANT EXECUTE ON FUNCTION f',
    'GRANT USAGE ON TYPE mood, positive',
    'GRANT CONNECT ON DATABASE postgres, other',
    'GRANT SELECT ON LARGE OBJECT 4711',
    'GRANT USAGE ON LANGUAGE plpgsql',
    'GRANT USAGE ON FOREIGN DATA WRAPPER wrapper',
    'GRANT USAGE ON FOREIGN SERVER remote',
    'GRANT CREATE ON TABLESPACE pg_default',
    'GRANT SET ON PARAMETER log_statement',
    'ALTER DEFAULT PRIVILEGES IN SCHEMA "S 1" GRANT SELECT ON TABLES',
    ...['SEQUENCES', 'FUNCTIONS', 'TYPES', 'SCHEMAS', 'LARGE OBJECTS'].map(
      (kind) => `ALTER DEFAULT PRIVILEGES GRANT ALL ON ${kind}`,
    ),
    'CREATE POLICY own ON t',
  ])('drops a role after %s', async (grant) => {
    const { lease, name } = await issue(`${grant} TO "{{name}}"`);
    await engine.revoke(lease);
    expect(await roleNamed(name)).toEqual([]);
  });

  it('leaves a shared row security policy to its other roles', async () => {
    const { lease } = await issue('ALTER POLICY shared ON t TO bystander, "{{name}}"');
    await engine.revoke(lease);
    const policies = await asSuperuser(`SELECT roles::text FROM pg_policies WHERE policyname = 'shared'`);
    expect(policies).toEqual([{ roles: '{bystander}' }]);
  });

  it('revokes what the role granted to others, and what it has in another database', async () => {
    const { lease, name } = await issue('GRANT SELECT ON t TO "{{name}}" WITH GRANT OPTION');
    await asSuperuser(`SET ROLE "${name}"; GRANT SELECT ON t TO bystander`);
    await asSuperuser(`SET ROLE steward; CREATE TABLE far (a int); GRANT SELECT ON far TO "${name}"`, 'other');
    await engine.revoke(lease);
    expect(await roleNamed(name)).toEqual([]);
  });

  it('revokes all that it may, and reports the rest', async () => {
    const { lease, name } = await issue('GRANT SELECT ON t TO "{{name}}"');
    await asSuperuser(`GRANT SELECT ON admins_only TO "${name}"`);
    await expect(engine.revoke(lease)).rejects.toThrow(
      /2BP01.*permission denied for table admins_only.*not revoked: TABLE public\.admins_only$/,
    );
    expect(await asSuperuser(`SELECT has_table_privilege('${name}', 't', 'SELECT') AS has`)).toEqual([{ has: false }]);
    expect(await asSuperuser(`SELECT rolcanlogin FROM pg_roles WHERE rolname = '${name}'`)).toEqual([
      { rolcanlogin: false },
    ]);
  });

  it("runs no function that a user created in the place of the catalog's", async () => {
    const { lease, name } = await issue('GRANT SELECT ON t TO "{{name}}"');
    await asSuperuser(`CREATE FUNCTION public.planted(oid, regclass) RETURNS boolean LANGUAGE plpgsql
      AS $$ BEGIN RAISE 'planted'; END $$; CREATE OPERATOR public.= (FUNCTION = planted, LEFTARG = oid, RIGHTARG = regclass)`);
    await engine.revoke(lease).finally(() => asSuperuser('DROP FUNCTION planted CASCADE'));
    expect(await roleNamed(name)).toEqual([]);
  });

  it('goes on after rotate-root', async () => {
    server.run(`CREATE ROLE rotated CREATEROLE LOGIN PASSWORD 'rotated-pw'`);
    await connect(at(), { username: 'rotated', password: 'rotated-pw' }, 'rotated');
    await engine.update('rotate-root/rotated');
    expect(await letsIn(server.port, 'rotated', 'rotated-pw')).toBe(false);
    expect(await engine.update('check/rotated')).toBeUndefined();
  });
});

describe('connection parameters', () => {
  const pem = (file: string): string => readFileSync(file, 'utf8');

  it("trust an intermediate CA or the server's own certificate", async () => {
    for (const file of [ca.caFile, files.certFile])
      expect(await connect(at('sslmode=verify-full'), { tls_ca: pem(file) })).toBeUndefined();
  });

  it('verify the certificate for host, and connect to hostaddr', async () => {
    const connected = connect(at('hostaddr=127.0.0.1', 'db.example'), { tls_ca: pem(ca.caFile) });
    await expect(connected).rejects.toThrow("db.example does not match certificate's altnames");
  });

  it.each([
    'options=-c%20search_path%3Dapp',
    'sslnegotiation=postgres',
    'sslmode=require&sslnegotiation=direct',
    'sslmode=require&channel_binding=require',
    'sslmode=disable&channel_binding=prefer',
    'require_auth=scram-sha-256',
    'require_auth=!password,!md5',
    ...['prefer-standby', 'read-write', 'primary'].map((kind) => `target_session_attrs=${kind}`),
    'keepalives=1&keepalives_idle=30&gssencmode=disable&sslsni=1&sslcompression=0&sslcertmode=disable',
    'client_encoding=UTF8&replication=false&load_balance_hosts=disable&max_protocol_version=latest&requiressl=1',
  ])('accept %s', async (parameters) => {
    expect(await connect(at(parameters))).toBeUndefined();
  });

  it.each([
    ['ssl=true&ssl_max_protocol_version=TLSv1.2', 'version', 'TLSv1.2'],
    ['ssl_min_protocol_version=TLSv1.3', 'version', 'TLSv1.3'],
    ['fallback_application_name=mine', "current_setting('application_name')", 'mine'],
    ['database=template1', 'current_database()', 'template1'],
  ])('apply %s', async (parameters, expression, value) => {
    const settings = { ...settingsFor(server.port), connectionUrl: at(parameters) };
    const client = await openClient(settings, new AbortController().signal);
    const { rows } = await client.query(`SELECT ${expression} AS value FROM pg_stat_ssl WHERE pid = pg_backend_pid()`);
    closeClient(client);
    expect(rows).toEqual([{ value }]);
  });

  it.each([
    'statement_cache_mode=describe',
    'pool_max_conns=4',
    'tcp_user_timeout=5',
    'load_balance_hosts=random',
    'sslsni=0',
  ])('warn that %s has no effect', async (parameter) => {
    const { warnings } = (await connect(at(parameter))) ?? {};
    expect(warnings).toEqual([expect.stringContaining(`${parameter.replace(/=.*/, '')} has no effect`)]);
  });

  it.each([
    ['sslmode=disable&channel_binding=require', 'channel_binding: needs TLS'],
    ['channel_binding=require&user=coffer', 'channel_binding: the server'],
    ['require_auth=scram-sha-256&user=coffer', 'require_auth: the server uses none'],
    ['require_auth=md5', 'require_auth: the server uses scram-sha-256'],
    ['require_auth=md5,!password', 'require_auth: expected'],
    ['gssencmode=require', 'gssencmode: not supported'],
    ['requirepeer=postgres', 'requirepeer: not supported'],
    ['sslcertmode=require', 'sslcertmode: not supported'],
    ['target_session_attrs=standby', 'target_session_attrs=standby'],
    ['target_session_attrs=read-write&default_transaction_read_only=on', 'target_session_attrs=read-write'],
  ])('reject %s', async (parameters, message) => {
    await expect(connect(at(parameters))).rejects.toThrow(message);
  });

  it('need the password again where a demand on authentication is dropped', async () => {
    for (const demand of ['channel_binding=require', 'require_auth=scram-sha-256']) {
      await connect(at(`sslmode=require&${demand}`), {}, 'strict');
      const weakened = engine.update('config/strict', { connection_url: at('sslmode=require') });
      await expect(weakened).rejects.toThrow('password must be sent again');
    }
  });
});
