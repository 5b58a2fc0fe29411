/**
 * Vault's plugins and Coffer's drivers against the same MongoDB and the same mock of SQL Server, and the import of what
 * Vault has created there.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { MongoClient } from 'mongodb';
import { MssqlMock, TestAuthority, runMongodb } from '../../libs/testing/dist/databases/index.js';
import { coffer as program } from '../harness/program.mjs';
import { startServer } from './import-engines/server.mjs';
import { environment, skipWithout, vault as vaultProgram } from './programs.mjs';

const run = promisify(execFile);
const CREATE = "CREATE LOGIN [{{name}}] WITH PASSWORD = '{{password}}'";
const withoutRandom = (text) => text.replace(/-\w{20}-\d{10}/g, '-RANDOM').replace(/'[\w-]{20}'/g, "'PASSWORD'");

describe('MongoDB and SQL Server under Vault and Coffer', { skip: skipWithout(vaultProgram) }, () => {
  const stops = [];
  let vault, coffer, mongodb, mssql;

  async function mongo(db, command, auth = { username: 'root', password: 'root-pw' }, authSource = 'admin') {
    const client = new MongoClient(`mongodb://127.0.0.1:${mongodb.port}`, auth ? { auth, authSource } : {});
    return client
      .db(db)
      .command(command)
      .finally(() => client.close());
  }
  const canLogIn = ({ username, password }, db) =>
    mongo(db, { ping: 1 }, { username, password }, db).then(
      () => true,
      ({ codeName }) => (assert.equal(codeName, 'AuthenticationFailed'), false),
    );
  const revoke = (server, { lease_id }) => server.write('sys/leases/revoke', { lease_id, sync: true });

  before(async () => {
    const authority = await TestAuthority.create();
    stops.push(() => authority.remove());
    mssql = await MssqlMock.start(await authority.issue('server'));
    stops.push(() => mssql.remove());
    mongodb = await runMongodb();
    stops.push(() => mongodb.program.remove());
    await mongo('admin', { createUser: 'root', pwd: 'root-pw', roles: ['root'] }, null);
    vault = await startServer({ command: [vaultProgram, 'server'] });
    stops.push(() => vault.cluster.stop());
    coffer = await startServer();
    stops.push(() => coffer.cluster.stop());
  });
  after(() => Promise.all(stops.map((stop) => stop())));

  /** A mount with a connection, a role, and a static role for the user `MOUNT-batch`. */
  async function fill(server, mount, connection, role) {
    await server.mount(mount, 'database');
    await server.write(`${mount}/config/db`, { username: mount, password: 'first', allowed_roles: '*', ...connection });
    await server.write(`${mount}/rotate-root/db`);
    await server.write(`${mount}/roles/a.role-with-a-very-long-name`, { db_name: 'db', ...role });
    await server.write(`${mount}/static-roles/batch`, {
      db_name: 'db',
      username: `${mount}-batch`,
      rotation_period: '1h',
    });
    const { connection_details: details } = (await server.read(`${mount}/config/db`)).data;
    const lease = await server.read(`${mount}/creds/a.role-with-a-very-long-name`);
    return { details: { ...details, username: undefined }, lease };
  }

  async function fillMongodb(server, mount) {
    await mongo('admin', { createUser: mount, pwd: 'first', roles: ['userAdminAnyDatabase'] });
    await mongo('admin', { createUser: `${mount}-batch`, pwd: 'first', roles: [] });
    const connection = {
      plugin_name: 'mongodb-database-plugin',
      connection_url: `mongodb://{{username}}:{{password}}@127.0.0.1:${mongodb.port}/admin`,
      write_concern: '{"wmode":"majority","wtimeout":5000}',
    };
    const statement = '{"db":"shop","roles":[{"role":"read"},{"role":"readWrite","db":"logs"}]}';
    return fill(server, mount, connection, { creation_statements: statement });
  }

  function fillMssql(server, mount, more = {}, role = {}) {
    mssql.passwords.set(mount, 'first').set(`${mount}-batch`, 'first');
    const url = `sqlserver://{{username}}:{{password}}@127.0.0.1:${mssql.port}`;
    const connection = { plugin_name: 'mssql-database-plugin', connection_url: url, ...more };
    return fill(server, mount, connection, { creation_statements: CREATE, ...role });
  }

  it('create the same users in MongoDB', async () => {
    const observe = async (server, mount) => {
      const { details, lease } = await fillMongodb(server, mount);
      const [{ roles, mechanisms }] = (await mongo('shop', { usersInfo: lease.data.username })).users;
      assert.equal(await canLogIn(lease.data, 'shop'), true);
      assert.equal(await canLogIn((await server.read(`${mount}/static-creds/batch`)).data, 'admin'), true);
      assert.equal(await canLogIn({ username: mount, password: 'first' }, 'admin'), false);
      const granted = roles.map(({ role, db }) => `${role}@${db}`).sort();
      return {
        details,
        granted,
        mechanisms,
        name: withoutRandom(lease.data.username),
        keys: Object.keys(lease.data).sort(),
      };
    };
    assert.deepEqual(await observe(coffer, 'ours'), await observe(vault, 'theirs'));
  });

  /** The statements that change something. Vault builds some of them in the server, from a parameter. */
  const changes = () =>
    mssql.requests.splice(0).flatMap(({ sql, parameters: { '@username': name } }) => {
      if (/^SELECT/i.test(sql) || /^set ansi/.test(sql)) return [];
      const [, verb] = /(ALTER LOGIN|DROP LOGIN|DROP USER)/.exec(sql) ?? [];
      return name ? `${verb} [${name}]${sql.includes('DISABLE') ? ' DISABLE' : ''}` : sql.replace(/;$/, '');
    });

  for (const [mount, connection, role] of [
    ['logins', {}, {}],
    ['contained', { contained_db: true }, {}],
    [
      'custom',
      { root_rotation_statements: ["ALTER LOGIN [{{username}}] WITH PASSWORD = '{{password}}'; PRINT 1"] },
      { creation_statements: `${CREATE}; PRINT '{{name}}';`, revocation_statements: 'PRINT 2; PRINT [{{name}}]' },
    ],
  ])
    it(`send the same statements to SQL Server: ${mount}`, async () => {
      mssql.respond = ({ sql }) => (sql.includes('dm_exec_sessions') ? [['57']] : undefined);
      const observe = async (server) => {
        const { details, lease } = await fillMssql(server, mount, connection, role);
        await server.write('sys/leases/renew', { lease_id: lease.lease_id });
        await revoke(server, lease);
        await server.request('DELETE', `sys/mounts/${mount}`);
        return { details, statements: changes().map(withoutRandom) };
      };
      const expected = await observe(vault);
      assert.ok(expected.statements.includes('COMMIT'));
      assert.deepEqual(await observe(coffer), expected);
    });

  it("imports Vault's connections, roles and leases, and connects only after the cut-over", async () => {
    const documents = await fillMongodb(vault, 'documents');
    const tables = await fillMssql(vault, 'tables', { contained_db: 'true' });
    const { folder, keys } = vault.cluster;
    const [snapshot, keysFile] = [join(folder, 'vault.snap'), join(folder, 'keys')];
    const at = ({ url, cluster }) => ({
      env: environment({ VAULT_ADDR: url, VAULT_TOKEN: cluster.token, HOME: folder }),
    });
    writeFileSync(keysFile, keys.join('\n'));
    await run(vaultProgram, ['operator', 'raft', 'snapshot', 'save', snapshot], at(vault));
    const importWith = (flag) =>
      run(program, ['operator', 'import', '-yes', `-keys-file=${keysFile}`, flag, snapshot], at(coffer));

    await importWith('-hold');
    for (const mount of ['documents', 'tables'])
      assert.match(JSON.stringify((await coffer.request('POST', `${mount}/check/db`, {})).body), /before the cut-over/);
    await importWith('-cut-over');

    await revoke(coffer, documents.lease);
    assert.equal(await canLogIn(documents.lease.data, 'shop'), false);
    await revoke(coffer, tables.lease);
    assert.equal(changes().at(-1), `DROP USER [${tables.lease.data.username}]`);
    for (const [mount, works] of [
      ['documents', canLogIn],
      ['tables', ({ username, password }) => mssql.passwords.get(username) === password],
    ]) {
      const { data: imported } = await coffer.read(`${mount}/static-creds/batch`);
      assert.equal(await works(imported, 'admin'), true);
      await coffer.write(`${mount}/rotate-role/batch`);
      assert.equal(await works(imported, 'admin'), false);
      assert.equal(await works((await coffer.read(`${mount}/creds/a.role-with-a-very-long-name`)).data, 'shop'), true);
    }
  });
});
