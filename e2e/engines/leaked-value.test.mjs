/** A pasted database password, with the manual's commands and policy. PostgreSQL judges whether it still works. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import pg from 'pg';
import { runPostgresqlWithPasswords } from '../../libs/testing/dist/databases/index.js';
import { Cluster } from '../harness/cluster.mjs';

const manual = readFileSync(new URL('../../docs/operations/incident-response.md', import.meta.url), 'utf8');
const [, RESPONDER] = /```hcl\n(.*?)```/s.exec(manual);

let cluster;
let server;
let responder;
const write = (path, body) => cluster.must('POST', path, body);
const read = async (path) => (await cluster.must('GET', path)).data;

async function connect({ username: user, password }) {
  const client = new pg.Client({ host: '127.0.0.1', port: server.port, user, password, database: 'postgres' });
  await client.on('error', () => undefined).connect();
  return client;
}
const works = (client) => client.query('SELECT 1').then(Boolean, () => false);

async function incident(args, input, token = responder) {
  const [standby] = await cluster.standbys();
  return cluster.cli(standby, ['incident', ...args, '-value', '-'], token, input);
}

before(async () => {
  [cluster, server] = await Promise.all([Cluster.start({ nodes: 3 }), runPostgresqlWithPasswords()]);
  server.run(`CREATE ROLE admin SUPERUSER LOGIN PASSWORD 'pw'; CREATE ROLE blue LOGIN; CREATE ROLE green LOGIN`);
  await write('sys/audit/file', { type: 'file', options: { file_path: join(cluster.folder, 'audit.log') } });
  await write('sys/mounts/database', { type: 'database' });
  await write('sys/mounts/secret', { type: 'kv-v2' });
  const connection_url = `postgresql://{{username}}:{{password}}@127.0.0.1:${server.port}/postgres?sslmode=disable`;
  const login = { username: 'admin', password: 'pw', allowed_roles: '*' };
  await write('database/config/shop', { plugin_name: 'postgresql-database-plugin', connection_url, ...login });
  await write('sys/policies/acl/responder', { policy: RESPONDER });
  responder = (await write('auth/token/create', { policies: ['responder'] })).auth.client_token;
});
after(async () => {
  await cluster?.stop();
  await server?.program.remove();
});

it('revokes the lease of a pasted URL, and ends its session', async () => {
  const creation_statements = `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`;
  await write('database/roles/app', { db_name: 'shop', creation_statements });
  const [leaked, other] = [await read('database/creds/app'), await read('database/creds/app')];
  const [thief, bystander] = [await connect(leaked), await connect(other)];
  const url = `postgres://${leaked.username}:${leaked.password}@db/shop\n`;
  const { code, stdout, stderr } = await incident(['respond', '-yes'], url);
  assert.equal(code, 0, stdout + stderr);
  assert.match(stdout, /database\/creds\/app\/\w+ +revoked/);
  assert.deepEqual([await works(thief), await works(bystander)], [false, true]);
  await bystander.end();
});

it('replaces the password of an idle user once, and is contained when its copy in KV is replaced', async () => {
  const role = { db_name: 'shop', username: 'blue', alternate_username: 'green', rotation_period: '24h' };
  await write('database/static-roles/shop', role);
  const leaked = await read('database/static-creds/shop');
  await write('secret/data/shop/staging', { data: { DB_URL: `postgres://blue:${leaked.password}@db/shop` } });
  await write('database/rotate-role/shop', {});
  const thief = await connect(leaked);

  const preview = await incident(['report'], leaked.password);
  assert.match(preview.stdout, /static-role +database\/static-creds\/shop .*pending/);
  assert.match(preview.stdout, /Readers:\n.*\n.*\ndatabase\/static-creds\/shop +root/);
  assert.equal((await incident(['respond'], leaked.password)).code, 1);
  assert.equal(await works(thief), true);

  const response = await incident(['respond', '-yes'], leaked.password);
  assert.equal(response.code, 2, response.stdout + response.stderr);
  assert.match(response.stdout, /copy +secret\/shop\/staging .*exposed/);
  assert.equal(await works(thief), false);
  await assert.rejects(connect(leaked), /password authentication failed/);

  const current = await read('database/static-creds/shop');
  await write('secret/data/shop/staging', { data: { DB_URL: 'postgres://db/shop' } });
  const unproven = await incident(['respond', '-yes'], leaked.password);
  assert.equal(unproven.code, 2);
  assert.match(unproven.stderr, /secrets that you may not read/);
  const last = await incident(['respond', '-yes'], leaked.password, cluster.token);
  assert.equal(last.code, 0, last.stdout + last.stderr);
  assert.equal((await read('database/static-creds/shop')).password, current.password);
  const written = [preview, response, last].map(({ stdout, stderr }) => stdout + stderr).join('');
  assert.ok(!(written + readFileSync(join(cluster.folder, 'audit.log'), 'utf8')).includes(leaked.password));
});

it('rejects the value as an argument, without repeating it', async () => {
  for (const args of [['-value=Zq81xw0Lm4Tb'], ['-value', 'Zq81xw0Lm4Tb'], ['-value', '-', 'Zq81xw0Lm4Tb']]) {
    const { code, stdout, stderr } = await cluster.cli(cluster.nodes[0], ['incident', 'report', ...args]);
    assert.equal(code, 1);
    assert.match(stderr, /never an argument/);
    assert.doesNotMatch(stdout + stderr, /Zq81/);
  }
});
