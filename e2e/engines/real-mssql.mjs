/**
 * Tests the SQL Server driver against a real server. It is not part of `npm test`, which has only a mock.
 *
 *     COFFER_TEST_MSSQL_URL='sqlserver://sa:PASSWORD@127.0.0.1:1433' node --test e2e/engines/real-mssql.mjs
 *
 * The login must be a sysadmin. The test creates and drops logins and a database whose names begin with `coffer_test`.
 * It does not verify the server's certificate.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { Connection, Request } from 'tedious';
import { startServer } from '../vault/import-engines/server.mjs';

assert.ok(process.env.COFFER_TEST_MSSQL_URL, 'set COFFER_TEST_MSSQL_URL to sqlserver://USER:PASSWORD@HOST:PORT');
const url = new URL(process.env.COFFER_TEST_MSSQL_URL);
const admin = { username: decodeURIComponent(url.username), password: decodeURIComponent(url.password) };
const database = `coffer_test_${randomBytes(4).toString('hex')}`;
const FIRST = `Aa1-${randomBytes(12).toString('hex')}`;

function connect({ username: userName, password }) {
  const connection = new Connection({
    server: url.hostname,
    authentication: { type: 'default', options: { userName, password } },
    options: { port: Number(url.port || 1433), trustServerCertificate: true },
  });
  // Revocation kills sessions.
  connection.on('error', () => connection.close());
  return new Promise((resolve, reject) => connection.connect((error) => (error ? reject(error) : resolve(connection))));
}

const query = (connection, sql) =>
  new Promise((resolve, reject) =>
    connection.execSqlBatch(new Request(sql, (error, rows) => (error ? reject(error) : resolve(rows)))),
  );

const canLogIn = (credentials) =>
  connect(credentials).then(
    (connection) => (connection.close(), true),
    ({ code }) => (assert.equal(code, 'ELOGIN'), false),
  );

describe('a real SQL Server', () => {
  const [root, batch, own] = ['root', 'batch', 'own'].map((name) => `${database}_${name}`);
  let coffer, session;
  const configure = (name, fields) =>
    coffer.write(`database/config/${name}`, {
      plugin_name: 'mssql-database-plugin',
      connection_url: `sqlserver://{{username}}:{{password}}@${url.host}?TrustServerCertificate=true&database=${name === 'own' ? 'master' : database}`,
      username_template: `${database}_{{random 8}}`,
      allowed_roles: '*',
      ...fields,
    });
  const creds = async (statements) => {
    await coffer.write('database/roles/app', { db_name: 'db', creation_statements: statements });
    return coffer.read('database/creds/app');
  };
  const revoke = ({ lease_id }) => coffer.write('sys/leases/revoke', { lease_id, sync: true });
  const CREATE = "CREATE LOGIN [{{name}}] WITH PASSWORD = '{{password}}'";

  before(async () => {
    session = await connect(admin);
    await query(session, `CREATE DATABASE ${database}`);
    for (const name of [root, batch, own]) await query(session, `CREATE LOGIN ${name} WITH PASSWORD = '${FIRST}'`);
    await query(session, `ALTER SERVER ROLE sysadmin ADD MEMBER ${root}`);
    coffer = await startServer();
    await coffer.mount('database');
    await configure('db', { username: root, password: FIRST });
  });
  after(async () => {
    await coffer?.cluster.stop();
    if (!session) return;
    try {
      await query(
        session,
        `ALTER DATABASE ${database} SET SINGLE_USER WITH ROLLBACK IMMEDIATE; DROP DATABASE ${database}`,
      );
      for (const name of [root, batch, own]) await query(session, `DROP LOGIN ${name}`);
    } finally {
      session.close();
    }
  });

  it('rotates the root password', async () => {
    await coffer.write('database/rotate-root/db');
    assert.equal(await canLogIn({ username: root, password: FIRST }), false);
    await coffer.write('database/check/db');
  });

  it('creates a login, and drops it with its session and its database user', async () => {
    const lease = await creds(`${CREATE}; CREATE USER [{{name}}] FOR LOGIN [{{name}}]`);
    const open = await connect(lease.data);
    await revoke(lease).finally(() => open.close());
    assert.equal(await canLogIn(lease.data), false);
    const users = `SELECT 1 FROM ${database}.sys.database_principals WHERE name = '${lease.data.username}'`;
    assert.equal(await query(session, users), 0);
  });

  it('revokes a login that is already gone', async () => {
    const lease = await creds(CREATE);
    await query(session, `DROP LOGIN [${lease.data.username}]`);
    await revoke(lease);
  });

  it('rolls back when a statement fails', async () => {
    await assert.rejects(creds(`${CREATE}; RAISERROR('planned', 16, 1)`), /planned/);
    assert.equal(await query(session, `SELECT 1 FROM sys.server_principals WHERE name LIKE '${database}%'`), 3);
  });

  it('rotates static roles, also by their own logins', async () => {
    await configure('own', { self_managed: true });
    for (const role of [
      { db_name: 'db', username: batch },
      { db_name: 'own', username: own, password: FIRST },
    ]) {
      await coffer.write(`database/static-roles/${role.username}`, { ...role, rotation_period: '1h' });
      assert.equal(await canLogIn({ username: role.username, password: FIRST }), false);
      assert.equal(await canLogIn((await coffer.read(`database/static-creds/${role.username}`)).data), true);
    }
  });
});
