/** PgBouncer checks a password only at login, so a thief's connection to it outlives a rotation. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, it } from 'node:test';
import pg from 'pg';
import { runPgbouncer, runPostgresqlWithPasswords } from '../../libs/testing/dist/databases/index.js';
import { Cluster } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';

const server = await runPostgresqlWithPasswords();
server.run(`CREATE ROLE admin SUPERUSER LOGIN PASSWORD 'pw'; CREATE ROLE pooled LOGIN; CREATE ROLE direct LOGIN`);
const pooler = await runPgbouncer(server, { name: 'admin', password: 'pw' });
const ports = { pooled: Number(new URL(pooler.url).port), direct: server.port };
const cluster = await Cluster.start({ nodes: 1 });
const clients = [];
after(async () => {
  await Promise.allSettled(clients.map((client) => client.end()));
  await cluster.stop();
  await pooler.program.remove();
  await server.program.remove();
});

const write = (path, body) => cluster.must('POST', path, body);
await write('sys/audit/file', { type: 'file', options: { file_path: join(cluster.folder, 'audit.log') } });
await write('sys/policies/acl/app', { policy: 'path "db/*" { capabilities = ["read"] }' });
await write('sys/mounts/db', { type: 'database' });
for (const [name, port] of Object.entries(ports)) {
  await write(`db/config/${name}`, {
    plugin_name: 'postgresql-database-plugin',
    connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${port}/postgres?sslmode=disable`,
    username: name === 'pooled' ? 'admin' : 'manager',
    password: 'pw',
    allowed_roles: '*',
    verify_connection: false,
  });
}
server.run(`CREATE ROLE manager SUPERUSER LOGIN PASSWORD 'pw'`);

/** Reads credentials, and connects with them through the pooler. */
async function connect(path, token = cluster.token) {
  const { body } = await cluster.request(cluster.nodes[0], 'GET', `db/${path}`, { token });
  const { username: user, password } = body.data;
  // PgBouncer lets the queries of a dropped user wait for two minutes.
  const settings = { host: '127.0.0.1', port: ports.pooled, database: 'postgres', query_timeout: 3000 };
  const client = new pg.Client({ ...settings, user, password });
  await client.on('error', () => undefined).connect();
  clients.push(client);
  assert.equal(await works(client), true);
  return client;
}

const works = (client) => client.query('SELECT 1').then(Boolean, () => false);
const newToken = async () => (await write('auth/token/create', { policies: ['app'] })).auth.client_token;

async function respond(token) {
  const args = ['incident', 'respond', '-yes', '-format=json', token];
  const { code, stdout } = await cluster.cli(cluster.nodes[0], args);
  return { code, report: JSON.parse(stdout) };
}

/** Leaks the password of a static role, responds, and lets the application connect with the new one. */
async function leakStaticRole(name) {
  await write(`db/static-roles/${name}`, { db_name: name, username: name, rotation_period: '24h' });
  const token = await newToken();
  const thief = await connect(`static-creds/${name}`, token);
  const response = await respond(token);
  await eventually('the application connects', () => connect(`static-creds/${name}`));
  assert.equal(await works(thief), true);
  return { ...response, token, thief };
}

it('does not call an incident contained if the connection leads through a pooler', async () => {
  const { code, report, token } = await leakStaticRole('pooled');
  assert.deepEqual([code, report.contained, report.static_roles[0].status], [2, false, 'rotated']);
  assert.equal(report.still_exposed[0].status, 'needs-review');
  assert.match(report.still_exposed[0].remedy, /pooler keeps clients.*disconnect/);
  assert.equal((await respond(token)).code, 2);
});

it('contains the leak of a dynamic user behind a pooler', async () => {
  const creation = `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`;
  await write('db/roles/dynamic', { db_name: 'pooled', creation_statements: creation });
  const token = await newToken();
  const thief = await connect('creds/dynamic', token);
  const { code, report } = await respond(token);
  assert.deepEqual([code, report.contained, await works(thief)], [0, true, false]);
});

it('names the limit and a remedy that works, if only applications use the pooler', async () => {
  const { report, thief } = await leakStaticRole('direct');
  assert.match(report.warnings.join(), /cannot see a connection pooler.*disconnect.*restart/);
  await pooler.program.end();
  await pooler.program.start();
  await connect('static-creds/direct');
  assert.equal(await works(thief), false);
});
