/**
 * How long the rotations of alternating users take when all fall due at once, and how long a light client waits
 * meanwhile. On one Raft node with a real PostgreSQL.
 *
 *     node e2e/bench/due-rotations.mjs 1000
 */
import assert from 'node:assert/strict';
import { runPostgresqlWithPasswords } from '../../libs/testing/dist/databases/index.js';
import { Cluster, call } from '../harness/cluster.mjs';
import { pause } from '../harness/program.mjs';

const [count = 1000] = process.argv.slice(2).map(Number);
const MINUTE_MS = 60_000;
const names = Array.from({ length: count }, (_, index) => `r${index}`);

await using cleanups = new AsyncDisposableStack();
const database = await runPostgresqlWithPasswords();
cleanups.defer(() => database.program.remove());
database.run("CREATE ROLE steward SUPERUSER LOGIN PASSWORD 'steward-pw'");
database.run(`DO $$ BEGIN FOR i IN 0..${count - 1} LOOP
  EXECUTE format('CREATE ROLE r%s_a LOGIN; CREATE ROLE r%s_b LOGIN', i, i); END LOOP; END $$`);
const cluster = await Cluster.start({ nodes: 1 });
cleanups.defer(() => cluster.stop());

async function send(method, path, body) {
  const response = await call(cluster.nodes[0].url, method, path, { token: cluster.token, body });
  assert.ok(response.status < 300, `${path}: ${response.status} ${JSON.stringify(response.body)}`);
  return response.body?.data;
}

await cluster.mountKv();
await send('POST', 'sys/mounts/database', { type: 'database' });
await send('POST', 'database/config/pg', {
  plugin_name: 'postgresql-database-plugin',
  connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${database.port}/postgres?sslmode=disable`,
  username: 'steward',
  password: 'steward-pw',
  allowed_roles: '*',
});

// A full minute that leaves 30 ms to create each role.
const dueMs = Math.ceil((Date.now() + count * 30) / MINUTE_MS) * MINUTE_MS;
const settings = {
  db_name: 'pg',
  rotation_schedule: `${new Date(dueMs).getUTCMinutes()} * * * *`,
  skip_import_rotation: true,
};
for (const name of names)
  await send('POST', `database/static-roles/${name}`, {
    ...settings,
    username: `${name}_a`,
    alternate_username: `${name}_b`,
  });
assert.ok(Date.now() < dueMs, 'the roles were not created before they fell due');
await pause(dueMs - Date.now());

/** Writes and reads a small secret, and notes how long each request takes. */
const waitsMs = [];
for (const name of names)
  while ((await send('GET', `database/static-roles/${name}`)).active_username !== `${name}_b`) {
    for (const [method, body] of [['POST', { key: 'value' }], ['GET']]) {
      const startedMs = performance.now();
      await send(method, 'kv/light', body);
      waitsMs.push(performance.now() - startedMs);
    }
    await pause(10);
  }

const roles = await Promise.all(names.map((name) => send('GET', `database/static-roles/${name}`)));
const lastMs = Math.max(...roles.map((role) => Date.parse(role.last_vault_rotation)));
waitsMs.sort((one, other) => one - other);
const [medianMs, longestMs] = [waitsMs[waitsMs.length >> 1], waitsMs.at(-1)].map(Math.round);
process.stdout.write(`${count} rotations in ${((lastMs - dueMs) / 1000).toFixed(1)} s\n`);
process.stdout.write(`${waitsMs.length} light requests: median ${medianMs} ms, longest ${longestMs} ms\n`);
