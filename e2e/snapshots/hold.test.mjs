/** A restore on hold changes nothing outside the cluster. */
import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import pg from 'pg';
import { runPostgresqlWithPasswords } from '../../libs/testing/dist/databases/index.js';
import { eventually, pause } from '../harness/program.mjs';
import { DR, Site, caughtUp, link, metric, snapshotsOf } from '../harness/sites.mjs';
import { save } from '../harness/snapshots.mjs';

const HOLD = 'sys/storage/raft/restore-hold';

async function start(t, options) {
  const site = await Site.start(options);
  t.after(() => site.stop());
  return site;
}

async function saveToFile({ cluster, nodes }) {
  const file = join(cluster.folder, 'backup.snap');
  writeFileSync(file, await save(cluster, nodes[0]));
  return file;
}

/** Through a standby, if there is one. */
const cli = ({ cluster, nodes }, ...args) => cluster.cli(nodes.at(-1), ['operator', 'raft', 'snapshot', ...args]);
const healthOf = async (site, node) =>
  (await site.request('GET', 'sys/health?standbyok=true', undefined, { node })).status;

async function restoreHeld(site, ...args) {
  const { code, stderr } = await cli(site, 'restore', ...args);
  assert.equal(code, 0, stderr);
  assert.match(stderr, /The cluster is in quarantine/);
}

/** Gives a site a dynamic and a static role. @returns what reads the password hash of a database user */
async function connectPostgresql(t, site) {
  const database = await runPostgresqlWithPasswords();
  database.run("CREATE ROLE steward SUPERUSER LOGIN PASSWORD 'steward-pw'; CREATE ROLE app LOGIN");
  const client = new pg.Client({ host: '127.0.0.1', port: database.port, user: 'coffer', database: 'postgres' });
  await client.connect();
  t.after(() => client.end().then(() => database.program.remove()));
  await site.must('POST', 'sys/mounts/database', { type: 'database' });
  await site.must('POST', 'database/config/pg', {
    plugin_name: 'postgresql-database-plugin',
    connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${database.port}/postgres?sslmode=disable`,
    username: 'steward',
    password: 'steward-pw',
    allowed_roles: '*',
  });
  const creation = `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`;
  await site.must('POST', 'database/roles/short', { db_name: 'pg', creation_statements: creation, default_ttl: 5 });
  await site.must('POST', 'database/static-roles/app', { db_name: 'pg', username: 'app', rotation_period: 5 });
  const query = 'SELECT rolpassword FROM pg_authid WHERE rolname = $1';
  return async (user) => (await client.query(query, [user])).rows[0]?.rolpassword;
}

it("leaves production's database users alone through a failover and a restart, until it is released", async (t) => {
  const [production, drill] = [await start(t), await start(t, { nodes: 3 })];
  const hashOf = await connectPostgresql(t, production);
  const { lease_id: id, data } = await production.must('GET', 'database/creds/short');
  const due = pause(5000);
  const file = await saveToFile(production);
  await production.must('PUT', 'sys/leases/renew', { lease_id: id, increment: 3600 });
  await production.must('DELETE', 'database/static-roles/app');
  const hashes = () => Promise.all([data.username, 'app', 'steward'].map(hashOf));
  const before = await hashes();
  assert.ok(before.every(Boolean));
  await due;

  await restoreHeld(drill, '-force', '-hold', file);
  Object.assign(drill.cluster, { keys: production.cluster.keys, token: production.cluster.token });
  for (const node of drill.nodes) await eventually('it seals', async () => (await healthOf(drill, node)) === 503);
  await Promise.all(drill.nodes.map((node) => drill.cluster.unseal(node)));
  await drill.cluster.kill(await drill.leader());
  await drill.leader();
  await drill.restart();
  for (const node of drill.nodes) await eventually('it is held', async () => (await healthOf(drill, node)) === 472);
  assert.equal(await metric(drill, 'replication_dr_paused'), 1);
  await drill.refuses('GET', 'database/creds/short', undefined, 400, /in a restore quarantine/);
  await drill.refuses('POST', 'database/rotate-root/pg', {}, 400, /in a restore quarantine/);
  await drill.refuses('PUT', 'sys/leases/revoke', { lease_id: id, sync: true }, 400, /release-hold/);
  await drill.refuses('POST', `${DR}/primary/enable`, {}, 400, /in quarantine/);
  await drill.must('PUT', 'sys/policy/all', { policy: 'path "*" { capabilities = ["read", "update", "delete"] }' });
  const token = (await drill.must('POST', 'auth/token/create', { policies: ['all'] })).auth.client_token;
  await drill.refuses('DELETE', HOLD, undefined, 403, /denied/, { token });
  await restoreHeld(drill, file);
  assert.deepEqual(await hashes(), before);

  assert.match((await cli(drill, 'release-hold')).stdout, /Success/);
  await eventually('the lease is revoked', async () => (await hashOf(data.username)) === undefined);
  await eventually('the password is rotated', async () => (await hashOf('app')) !== before[1]);
  for (const node of drill.nodes) await eventually('it serves', async () => (await healthOf(drill, node)) === 200);
});

it("holds a primary's own snapshot schedules and copies", async (t) => {
  const [a, b] = [await start(t), await start(t)];
  await link(a, b, 'b');
  const folder = join(a.cluster.folder, 'scheduled');
  await restoreHeld(a, '-hold', await saveToFile(a));
  const schedule = { interval: '1h', storage_type: 'local', path_prefix: folder };
  await a.must('POST', 'sys/storage/raft/snapshot-auto/config/hourly', schedule);
  const savedOnHold = await saveToFile(a);
  await b.must('POST', 'sys/replication/recover');
  await b.until('the copy is refused', (status) => /in quarantine/.test(JSON.stringify(status)));
  assert.deepEqual([existsSync(folder), snapshotsOf(b)], [false, 1]);

  assert.match((await a.must('POST', `${DR}/resume`)).warnings.join(), /release-hold/);
  await a.refuses('POST', `${DR}/resume`, {}, 400, /release-hold/, { headers: { 'x-coffer-confirm': 'true' } });
  assert.equal((await a.must('GET', 'sys/storage/raft/restore-hold')).data.held, true);
  await a.must('DELETE', 'sys/storage/raft/restore-hold');
  await eventually('a scheduled snapshot', () => existsSync(folder));
  await caughtUp(a, b);
  assert.equal((await cli(a, 'restore', savedOnHold)).code, 0);
  assert.equal((await a.must('GET', HOLD)).data.held, false);
});
