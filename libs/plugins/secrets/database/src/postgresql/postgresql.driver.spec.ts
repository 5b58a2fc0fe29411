import { jest } from '@jest/globals';
import { systemClock, systemRandom } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import type { RunningPostgresql } from '@coffer/testing/databases';
import pg from 'pg';
import type { ConnectionSettings } from '../driver/database-driver.ts';
import { PostgresqlDriver } from './postgresql.driver.ts';
import { STEWARD, letsIn, settingsFor, startPostgresql } from './postgresql.fixture.ts';

const CREATE = `CREATE ROLE "{{name}}" WITH LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'`;
const signal = new AbortController().signal;

describe('the driver for PostgreSQL', () => {
  let server: RunningPostgresql;
  let steward: pg.Client;
  const drivers: PostgresqlDriver[] = [];

  const open = (settings: Partial<ConnectionSettings> = {}, clock: Clock = systemClock): PostgresqlDriver => {
    const driver = new PostgresqlDriver({ ...settingsFor(server.port), ...settings }, { clock, random: systemRandom });
    drivers.push(driver);
    return driver;
  };
  const user = (name: string, ...more: readonly string[]) => ({
    name,
    password: 'pass-word',
    expiresMs: Date.UTC(2030, 0, 2, 3, 4, 5, 678),
    statements: [CREATE, ...more],
  });
  const roleOf = async (name: string): Promise<Readonly<Record<string, unknown>> | undefined> => {
    const text = `SELECT rolcanlogin, rolpassword, rolvaliduntil AT TIME ZONE 'UTC' AS until FROM pg_authid WHERE rolname = $1`;
    return (await steward.query<Record<string, unknown>>(text, [name])).rows[0];
  };

  beforeAll(async () => {
    server = await startPostgresql();
    steward = new pg.Client({ host: '127.0.0.1', port: server.port, user: 'coffer', database: 'postgres' });
    await steward.connect();
    await steward.query(
      `CREATE TABLE items (name text); CREATE SCHEMA "My Own"; CREATE TABLE "My Own".things (id serial)`,
    );
  });
  afterAll(async () => {
    for (const driver of drivers) driver.close();
    await steward.end();
    await server.program.remove();
  });

  it('has users end when their leases do, whatever the time zone', async () => {
    await open({ connectionUrl: `${settingsFor(server.port).connectionUrl}&timezone=Asia/Tokyo` }).createUser(
      user('timed'),
      signal,
    );
    expect((await roleOf('timed'))?.until).toEqual(new Date(2030, 0, 2, 3, 4, 5));
  });

  it('keeps backslashes in values where standard_conforming_strings is off', async () => {
    const connectionUrl = `${settingsFor(server.port).connectionUrl}&standard_conforming_strings=off`;
    const name = `z\\'; CREATE ROLE injected; --`;
    await open({ connectionUrl }).createUser(user(name, `COMMENT ON ROLE "{{name}}" IS '{{name}}'`), signal);
    expect(await roleOf(name)).toBeDefined();
    expect(await roleOf('injected')).toBeUndefined();
  });

  it('creates no user whose unquoted name PostgreSQL would lowercase, and revocation would miss', async () => {
    const creation = open().createUser({ ...user('v_App'), statements: ['CREATE ROLE {{name}} LOGIN'] }, signal);
    await expect(creation).rejects.toThrow('{{name}} must be quoted');
    expect(await roleOf('v_app')).toBeUndefined();
  });

  it('rejects an unquoted name with capitals also in nested statements and rotations', async () => {
    const nested = [`DO $$ BEGIN EXECUTE 'CREATE ROLE {{name}} LOGIN'; END $$`];
    await expect(open().createUser({ ...user('v_Nested'), statements: nested }, signal)).rejects.toThrow(
      'must be quoted',
    );
    await open().createUser(user('rep'), signal);
    const change = { name: 'Rep', password: 'other', statements: [`ALTER ROLE {{name}} PASSWORD '{{password}}'`] };
    await expect(open().changePassword(change, signal)).rejects.toThrow('must be quoted');
  });

  it.each([
    ['v_Missed', 'DROP ROLE IF EXISTS {{name}}'],
    ['v unfilled', `DO $$ BEGIN EXECUTE 'DROP ROLE {{name}}'; END $$`],
  ])('locks out %s, whom the revocation statements cannot name', async (name, statement) => {
    await open().createUser(user(name), signal);
    await expect(open().deleteUser({ name, statements: [statement] }, signal)).rejects.toThrow('{{name}}');
    expect(await roleOf(name)).toMatchObject({ rolcanlogin: false });
  });

  it('removes a user with all that was given to it', async () => {
    const grants = `GRANT ALL ON items TO "{{name}}"; GRANT USAGE ON SCHEMA "My Own" TO "{{name}}";
      GRANT ALL ON ALL TABLES IN SCHEMA "My Own" TO "{{name}}"; GRANT ALL ON ALL SEQUENCES IN SCHEMA "My Own" TO "{{name}}";
      GRANT CREATE ON DATABASE postgres TO "{{name}}"`;
    const driver = open();
    await driver.createUser(user('granted', grants), signal);
    await driver.deleteUser({ name: 'granted', statements: [] }, signal);
    expect(await roleOf('granted')).toBeUndefined();
  });

  it('makes and removes many users with rights to the same tables at once', async () => {
    const driver = open({ maxOpenConnections: 8 });
    const names = Array.from({ length: 40 }, (_, index) => `crowd-${String(index)}`);
    const grant = 'GRANT SELECT ON ALL TABLES IN SCHEMA public TO "{{name}}"';
    await Promise.all(names.map((name) => driver.createUser(user(name, grant), signal)));
    await Promise.all(names.map((name) => driver.deleteUser({ name, statements: [] }, signal)));
    expect((await steward.query(`SELECT FROM pg_roles WHERE rolname LIKE 'crowd-%'`)).rowCount).toBe(0);
  });

  it('lets nobody in any more as a user who owns something, and says what that is', async () => {
    const driver = open();
    await driver.createUser(user('owner', 'CREATE TABLE own (id int); ALTER TABLE own OWNER TO "{{name}}"'), signal);
    const removed = driver.deleteUser({ name: 'owner', statements: [] }, signal);
    await expect(removed).rejects.toThrow(
      'role "owner" cannot be dropped because some objects depend on it: owner of table own (SQLSTATE 2BP01)',
    );
    expect(await roleOf('owner')).toMatchObject({ rolcanlogin: false });
    expect((await steward.query('SELECT * FROM own')).rowCount).toBe(0);
  });

  it.each([
    ['owns a large object', 'by itself', 'SELECT lo_create(0)', []],
    ['owns a large object', 'by statements', 'SELECT lo_create(0)', ['DROP ROLE "{{name}}"']],
    ['has a transaction open', 'by itself', 'BEGIN; SELECT lo_create(0)', []],
    ['has a transaction open', 'by statements', 'BEGIN; SELECT lo_create(0)', ['DROP ROLE "{{name}}"']],
  ])('leaves no rights to a user who %s, %s', async (why, how, trick, statements) => {
    const driver = open();
    const name = `${why} ${how}`;
    await steward.query(`CREATE ROLE "readers ${name}"; GRANT SELECT ON items TO "readers ${name}"`);
    await driver.createUser(user(name, `GRANT "readers ${name}" TO "{{name}}"`), signal);
    const login = { host: '127.0.0.1', port: server.port, database: 'postgres', user: name, password: 'pass-word' };
    const holder = new pg.Client(login);
    await holder.connect();
    await holder.query('SELECT FROM items');
    await holder.query(trick);
    await expect(driver.deleteUser({ name, statements }, signal)).rejects.toThrow(/depend on it|lock timeout/);
    await expect(holder.query('SELECT FROM items')).rejects.toThrow('permission denied');
    await holder.end();
  });

  it('takes a role that is gone for removed, by statements of an operator, too', async () => {
    const driver = open();
    const statements = ['REVOKE ALL ON items FROM "{{name}}"; DROP ROLE "{{name}}"'];
    await driver.createUser(user('twice', 'GRANT ALL ON items TO "{{name}}"'), signal);
    await driver.deleteUser({ name: 'twice', statements }, signal);
    await driver.deleteUser({ name: 'twice', statements }, signal);
    await driver.createUser(user('kept'), signal);
    const other = { name: 'kept', statements: ['DROP ROLE "{{name}}"; DROP ROLE "not-there"'] };
    await expect(driver.deleteUser(other, signal)).rejects.toThrow('role "not-there" does not exist (SQLSTATE 42704)');
    expect(await roleOf('kept')).toBeDefined();
  });

  it('tells the error of a statement without the password in it', async () => {
    const broken = { ...user('broken'), password: 'Secret123', statements: ['CREATE ROLE x PASSWORD {{password}}'] };
    await expect(open().createUser(broken, signal)).rejects.toThrow(
      'failed to execute query: ERROR: syntax error at or near "[password]" (SQLSTATE 42601)',
    );
  });

  it('hashes passwords before the server sees them where it is told to', async () => {
    await open({ passwordAuthentication: 'scram-sha-256' }).createUser(
      user('hashed', `COMMENT ON ROLE "{{name}}" IS '{{password}}'`),
      signal,
    );
    const seen = await steward.query<{ readonly text: string }>(
      `SELECT shobj_description(oid, 'pg_authid') AS text FROM pg_authid WHERE rolname = 'hashed'`,
    );
    expect(seen.rows[0]?.text).toMatch(/^SCRAM-SHA-256\$4096:/);
    expect(await letsIn(server.port, 'hashed', 'pass-word')).toBe(true);
    expect(() => open({ passwordAuthentication: 'md5' })).toThrow('password_authentication: expected');
  });

  it('commits nothing that is late by the clock of the server', async () => {
    // Its own clock says that only half a second is left.
    let readings = 0;
    const hasty: Clock = { ...systemClock, monotonicMs: () => (readings++ === 0 ? 0 : 19_500) };
    const late = open({}, hasty).createUser(user('late', 'SELECT pg_sleep(0.7)'), signal);
    await expect(late).rejects.toThrow('division by zero');
    expect(await roleOf('late')).toBeUndefined();
  });

  it('makes a user by two messages', async () => {
    const driver = open();
    await driver.verify(signal);
    const query = jest.spyOn(pg.Client.prototype, 'query');
    await driver.createUser(user('brief'), signal);
    const { length } = query.mock.calls;
    query.mockRestore();
    expect(length).toBe(2);
  });

  it('counts the time of a slow first statement once', async () => {
    // Its own clock says that three seconds are left when the statement is over, which took longer than that.
    let nowMs = 0;
    const driver = open({}, { ...systemClock, monotonicMs: () => nowMs });
    await steward.query('SELECT pg_advisory_lock(1)');
    const made = driver.createUser(
      { ...user('patient'), statements: [`${CREATE}; SELECT pg_advisory_xact_lock(1)`] },
      signal,
    );
    const waited = `SELECT FROM pg_stat_activity WHERE wait_event = 'advisory' AND now() - xact_start > interval '3 s'`;
    while ((await steward.query(waited)).rowCount === 0) await steward.query('SELECT pg_sleep(0.2)');
    nowMs = 17_000;
    await steward.query('SELECT pg_advisory_unlock(1)');
    await made;
    expect(await roleOf('patient')).toBeDefined();
  });

  it('leaves nothing of a statement that it gives up', async () => {
    const abort = new AbortController();
    const made = open().createUser(user('slow', 'SELECT pg_sleep(1)'), abort.signal);
    setTimeout(() => abort.abort(new Error('too late')), 300);
    await expect(made).rejects.toThrow('too late');
    await new Promise((resolve) => setTimeout(resolve, 1200));
    expect(await roleOf('slow')).toBeUndefined();
  });

  it('works again after the server was restarted under its connections', async () => {
    const driver = open();
    await driver.verify(signal);
    await steward.query(`SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = '${STEWARD.username}'`);
    await new Promise((resolve) => setTimeout(resolve, 100));
    await driver.verify(signal);
  });

  it('goes on to the next host, and says of each what was wrong', async () => {
    const at = (hosts: string): string => `postgresql://{{username}}:{{password}}@${hosts}/postgres?sslmode=disable`;
    await open({ connectionUrl: at(`127.0.0.1:1,127.0.0.1:${String(server.port)}`) }).verify(signal);
    const nowhere = open({ connectionUrl: at('127.0.0.1:1,127.0.0.1:2') });
    await expect(nowhere.verify(signal)).rejects.toThrow(
      /failed to connect to 127.0.0.1:1 as "steward".*ECONNREFUSED.*; failed to connect to 127.0.0.1:2/,
    );
  });

  it('asks for TLS first unless it is told otherwise, and insists where it is to', async () => {
    const at = (mode: string): string =>
      `postgresql://{{username}}:{{password}}@127.0.0.1:${String(server.port)}/postgres${mode}`;
    await open({ connectionUrl: at('') }).verify(signal);
    await expect(open({ connectionUrl: at('?sslmode=require') }).verify(signal)).rejects.toThrow(
      'does not support SSL',
    );
  });
});
