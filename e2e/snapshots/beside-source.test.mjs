/** A snapshot is restored with default flags while its source keeps running, as PostgreSQL and MariaDB judge it. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { createConnection } from 'mysql2/promise';
import pg from 'pg';
import { runMariadb, runPostgresqlWithPasswords } from '../../libs/testing/dist/databases/index.js';
import { check } from '../conditions/condition-test.mjs';
import { eventually, pause } from '../harness/program.mjs';
import { Site } from '../harness/sites.mjs';
import { save } from '../harness/snapshots.mjs';

const SEAL_KEY = 'a'.repeat(64);
const TTL_SECONDS = 15;
const LEFTOVERS = 'sys/storage/raft/restore-leftovers';

const DATABASES = [
  {
    mount: 'team/postgresql',
    plugin: 'postgresql-database-plugin',
    start: runPostgresqlWithPasswords,
    setUp: "CREATE ROLE steward SUPERUSER LOGIN PASSWORD 'pw'; CREATE ROLE app LOGIN; CREATE ROLE report LOGIN",
    url: (port) => `postgresql://{{username}}:{{password}}@127.0.0.1:${port}/postgres?sslmode=disable`,
    create: `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`,
    denied: '28P01',
    async connect(login) {
      const client = new pg.Client({ ...login, database: 'postgres' });
      await client.connect();
      return client;
    },
  },
  {
    mount: 'mariadb',
    plugin: 'mysql-database-plugin',
    start: runMariadb,
    setUp: `CREATE USER steward IDENTIFIED BY 'pw', app IDENTIFIED BY 'pw';
      GRANT ALL ON *.* TO steward WITH GRANT OPTION`,
    url: (port) => `{{username}}:{{password}}@tcp(127.0.0.1:${port})/`,
    create: `CREATE USER '{{name}}'@'%' IDENTIFIED BY '{{password}}'`,
    denied: 'ER_ACCESS_DENIED',
    connect: createConnection,
  },
];

let source, copy, file;
/** What the source had issued when its snapshot was saved. */
const issued = [];
/** Those of them that the user `ann` has got, and a session of each. */
const ofAnn = [];
const sessions = [];

const snapshotCommand = ({ cluster, nodes }, ...args) =>
  cluster.cli(nodes.at(-1), ['operator', 'raft', 'snapshot', ...args]);

async function conditionsOf({ cluster, nodes }) {
  const { conditions } = await check(cluster, nodes[0], undefined, ['-conditions-only']);
  return conditions.map(({ code, severity }) => `${code} ${severity}`);
}

async function saveToFile({ cluster, nodes }) {
  const path = join(cluster.folder, 'backup.snap');
  writeFileSync(path, await save(cluster, nodes[0]));
  return path;
}

async function restoreSource(site, ...flags) {
  const { code, stderr } = await snapshotCommand(site, 'restore', '-force', ...flags, file);
  assert.equal(code, 0, stderr);
  site.cluster.token = source.cluster.token;
  await eventually("the source's token works", () => site.must('GET', 'auth/token/lookup-self'));
  await site.cluster.ready();
}

async function issue(site, database, path, token) {
  const { lease_id: leaseId, data } = await site.must(
    'GET',
    `${database.mount}/${path}`,
    undefined,
    token && { token },
  );
  return { database, path, leaseId, user: data.username, password: data.password };
}

const connect = ({ database, user, password }) =>
  database.connect({ host: '127.0.0.1', port: database.server.port, user, password });

const logInAnn = async (site) =>
  (await site.must('POST', 'auth/userpass/login/ann', { password: 'password' })).auth.client_token;

async function logsIn({ database, user, password }) {
  try {
    const client = await connect({ database, user, password });
    await client.end();
    return true;
  } catch (error) {
    if (!String(error.code).startsWith(database.denied)) throw error;
    return false;
  }
}

async function assertSourceUnharmed() {
  for (const credential of issued) assert.ok(await logsIn(credential), `${credential.path} ${credential.user}`);
}

async function configure(database) {
  const { mount, plugin, url, create, server } = database;
  const post = (path, body) => source.must('POST', `${mount}/${path}`, body);
  await source.must('POST', mount.replace(/[^/]+$/, 'sys/mounts/$&'), { type: 'database' });
  const login = { username: 'steward', password: 'pw' };
  await post('config/db', { plugin_name: plugin, connection_url: url(server.port), allowed_roles: '*', ...login });
  await post('roles/short', { db_name: 'db', creation_statements: create, default_ttl: TTL_SECONDS });
  await post('roles/long', { db_name: 'db', creation_statements: create, default_ttl: '1h' });
}

before(async () => {
  source = await Site.start({ sealKey: SEAL_KEY });
  copy = await Site.start({ sealKey: SEAL_KEY, nodes: 2 });
  await source.must('POST', 'sys/namespaces/team');
  await source.must('POST', 'sys/config/internal-addresses', { allowed_in_namespaces: '127.0.0.1/32' });
  for (const database of DATABASES) {
    database.server = await database.start();
    database.server.run(database.setUp);
    await configure(database);
  }
  await source.must('POST', 'sys/policies/acl/all', { policy: 'path "*" { capabilities = ["read", "update"] }' });
  const parent = (await source.must('POST', 'auth/token/create', { policies: ['all'], ttl: TTL_SECONDS })).auth;
  const child = (await source.must('POST', 'auth/token/create', { ttl: '1h' }, { token: parent.client_token })).auth;
  await source.must('POST', 'sys/auth/userpass', { type: 'userpass' });
  await source.must('POST', 'auth/userpass/users/ann', { password: 'password', token_policies: 'all' });
  const ann = await logInAnn(source);
  for (const database of DATABASES) ofAnn.push(await issue(source, database, 'creds/long', ann));
  for (const credential of ofAnn) sessions.push(await connect(credential));
  const report = { db_name: 'db', username: 'report', rotation_period: '1h' };
  await source.must('POST', 'team/postgresql/static-roles/report', report);
  const ofReport = await issue(source, DATABASES[0], 'static-creds/report');
  for (const database of DATABASES) {
    const role = { db_name: 'db', username: 'app', rotation_period: TTL_SECONDS };
    await source.must('POST', `${database.mount}/static-roles/app`, role);
    issued.push(await issue(source, database, 'static-creds/app'));
    issued.push(await issue(source, database, 'creds/short'));
    issued.push(await issue(source, database, 'creds/long', child.client_token));
  }
  file = await saveToFile(source);
  const storedExpiry = pause(TTL_SECONDS * 1000);

  // The source extends all that ends soon in the snapshot.
  await source.must('POST', 'auth/token/renew', { token: parent.client_token, increment: '1h' });
  for (const { database, leaseId } of issued) {
    const namespace = database.mount.replace(/[^/]+$/, '');
    if (leaseId) await source.must('POST', `${namespace}sys/leases/renew`, { lease_id: leaseId, increment: '1h' });
    else await source.must('POST', `${database.mount}/static-roles/app`, { username: 'app', rotation_period: '1h' });
  }
  issued.unshift(...ofAnn, ofReport);
  await storedExpiry;
  await assertSourceUnharmed();
});

after(async () => {
  await Promise.all(sessions.map((session) => session.end()));
  await Promise.all([source?.stop(), copy?.stop()]);
  for (const { server } of DATABASES) await server?.program.remove();
});

it("is healthy, issues and expires what is new, and leaves the source's users and passwords alone", async () => {
  await restoreSource(copy);
  const fresh = [];
  for (const database of DATABASES) fresh.push(await issue(copy, database, 'creds/short'));
  for (const credential of fresh) assert.ok(await logsIn(credential));
  await copy.restart();
  for (const credential of fresh) await eventually('the new user is dropped', async () => !(await logsIn(credential)));
  await assertSourceUnharmed();
  await copy.cluster.ready();
  assert.ok((await conditionsOf(copy)).includes('takeover-pending critical'));
});

it('still waits after it has restored a snapshot of itself', async () => {
  const { code, stderr } = await snapshotCommand(copy, 'restore', await saveToFile(copy));
  assert.equal(code, 0, stderr);
  assert.ok((await conditionsOf(copy)).includes('takeover-pending critical'));
  await assertSourceUnharmed();
});

it('is not replicated to a site that would not wait', async () => {
  await copy.refuses('POST', 'sys/replication/dr/primary/enable', {}, 400, /until it takes over/);
});

it("rejects every request that would end the source's users or passwords", async () => {
  const rejects = (method, path, body) => copy.refuses(method, path, body, 400, /release-hold.*takeover-pending/);
  for (const { database, leaseId } of issued.filter(({ leaseId }) => leaseId)) {
    const leases = `${database.mount.replace(/[^/]+$/, '')}sys/leases`;
    await rejects('POST', `${leases}/revoke`, { lease_id: leaseId, sync: false });
    await rejects('POST', `${leases}/revoke`, { lease_id: leaseId, sync: true });
    await rejects('POST', `${leases}/revoke-prefix/${leaseId.split('/')[0]}`, {});
  }
  await rejects('POST', 'team/sys/leases/renew', { lease_id: ofAnn[0].leaseId, increment: 1 });
  for (const { mount } of DATABASES) {
    await rejects('POST', `${mount}/rotate-root/db`, {});
    await rejects('POST', `${mount}/rotate-role/app`, { revoke_former: true });
    await rejects('DELETE', mount.replace(/[^/]+$/, 'sys/mounts/$&'));
  }
  await rejects('POST', 'sys/remount', { from: 'mariadb', to: 'moved' });
  await rejects('DELETE', 'sys/namespaces/team');
  // Without the restored role, no other record of the copy has that user.
  await copy.must('DELETE', 'team/postgresql/static-roles/report');
  await rejects('POST', 'team/postgresql/static-roles/new', { db_name: 'db', username: 'report', rotation_period: 60 });
  await assertSourceUnharmed();
});

it("ends a user's access, and leaves that user's credentials and sessions alone", async () => {
  const token = await logInAnn(copy);
  const own = await issue(copy, DATABASES[0], 'creds/long', token);
  await copy.must('DELETE', 'auth/userpass/users/ann');
  await copy.must('DELETE', 'sys/auth/userpass');
  await eventually("the copy's own user is dropped", async () => !(await logsIn(own)));
  await assertSourceUnharmed();
  for (const session of sessions) await session.query('SELECT 1');
  // The source still has the password of its connections.
  for (const database of DATABASES) assert.ok(await logsIn(await issue(source, database, 'creds/long')));
});

it('expires, revokes and rotates what it restored after release-hold', async () => {
  await Promise.all(sessions.splice(0).map((session) => session.end()));
  assert.match((await snapshotCommand(copy, 'release-hold')).stdout, /Success/);
  for (const credential of issued.filter(({ user }) => user !== 'report'))
    await eventually(credential.path, async () => !(await logsIn(credential)));
  await copy.must('POST', 'team/postgresql/static-roles/new', {
    db_name: 'db',
    username: 'report',
    rotation_period: 60,
  });
  assert.ok(await logsIn(await issue(copy, DATABASES[0], 'static-creds/new')));
  assert.ok(!(await conditionsOf(copy)).includes('takeover-pending critical'));
  await copy.must('POST', 'sys/replication/dr/primary/enable', {});
});

it('does not wait with -take-over', async (t) => {
  const site = await Site.start({ sealKey: SEAL_KEY });
  t.after(() => site.stop());
  await restoreSource(site, '-take-over');
  assert.ok(!(await conditionsOf(site)).includes('takeover-pending critical'));
  const isGone = async ({ status }) => status === 400;
  const lease = { lease_id: issued.at(-1).leaseId };
  await eventually('the lease expires', () => site.request('POST', 'sys/leases/lookup', lease).then(isGone));
});

it('does not wait after a restore in place, and keeps a renewal and the newer leases', async () => {
  const lease = { lease_id: (await issue(source, DATABASES[1], 'creds/short')).leaseId };
  const saved = await saveToFile(source);
  await source.must('POST', 'sys/leases/renew', { ...lease, increment: '1h' });
  const newer = [];
  for (const database of DATABASES) newer.push(await issue(source, database, 'creds/long'));
  for (let round = 0; round < 2; round++) {
    const { code, stderr } = await snapshotCommand(source, 'restore', saved);
    assert.equal(code, 0, stderr);
    assert.equal((await source.request('GET', `${LEFTOVERS}?list=true`)).status, 404);
    for (const { leaseId } of newer) await source.must('POST', 'sys/leases/lookup', { lease_id: leaseId });
    assert.ok((await source.must('POST', 'sys/leases/lookup', lease)).data.ttl > TTL_SECONDS);
  }
  assert.ok(!(await conditionsOf(source)).includes('takeover-pending critical'));
});
