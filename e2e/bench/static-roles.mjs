/**
 * What static roles cost while nothing is due, and how late they are rotated, also right after the active node dies. On
 * three nodes with a real PostgreSQL.
 *
 *     node e2e/bench/static-roles.mjs 100000 300     so many that wait, and so many that are rotated every 30 s
 */
import assert from 'node:assert/strict';
import pg from 'pg';
import { runPostgresqlWithPasswords } from '../../libs/testing/dist/databases/index.js';
import { Cluster, call } from '../harness/cluster.mjs';
import { pause } from '../harness/program.mjs';

const [waiting = 100_000, busy = 300] = process.argv.slice(2).map(Number);
const PERIOD_SECONDS = 30;
const WATCH_MS = 30_000;
/** Many at once share a write to the disks. */
const WRITERS = 256;

const say = (line) => process.stdout.write(`${line}\n`);

const database = await runPostgresqlWithPasswords();
database.run("CREATE ROLE steward SUPERUSER LOGIN PASSWORD 'steward-pw'");
const administrator = new pg.Client({ host: '127.0.0.1', port: database.port, user: 'coffer', database: 'postgres' });
await administrator.connect();
await administrator.query('CREATE TABLE rotated (name text, at timestamptz DEFAULT clock_timestamp())');
await administrator.query(
  `DO $$ BEGIN FOR i IN 0..${waiting + busy - 1} LOOP EXECUTE 'CREATE ROLE r' || i; END LOOP; END $$`,
);
const cluster = await Cluster.start({ nodes: 3 });

async function write(path, body, { url } = cluster.nodes[0]) {
  const ask = () => call(url, 'POST', path, { token: cluster.token, body });
  let answer = await ask();
  // A machine that is too busy.
  for (let attempt = 0; answer.status >= 500 && attempt < 5; attempt++) answer = await ask();
  assert.ok(answer.status < 300, `${path}: ${answer.status} ${JSON.stringify(answer.body)}`);
}

/** Processor time of the active node while nobody asks it, in milliseconds for each second. */
async function idleCost() {
  await pause(5000);
  const { process } = await cluster.active();
  const beforeMs = process.processorMs;
  await pause(WATCH_MS);
  return (process.processorMs - beforeMs) / (WATCH_MS / 1000);
}

/** By how much rotations came late that ended in a time, in milliseconds. */
async function lateness(from, to) {
  const { rows } = await administrator.query(
    `SELECT extract(epoch FROM at - before) * 1000 - ${PERIOD_SECONDS * 1000} AS late
     FROM (SELECT at, lag(at) OVER (PARTITION BY name ORDER BY at) AS before FROM rotated) AS changes
     WHERE before IS NOT NULL AND at BETWEEN $1 AND $2 ORDER BY 1`,
    [from, to],
  );
  const late = rows.map((row) => Math.round(Number(row.late)));
  return { rotations: late.length, medianMs: late[late.length >> 1], mostMs: late.at(-1) };
}

try {
  await write('sys/mounts/database', { type: 'database' });
  await write('database/config/pg', {
    plugin_name: 'postgresql-database-plugin',
    connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${database.port}/postgres?sslmode=disable`,
    username: 'steward',
    password: 'steward-pw',
    allowed_roles: '*',
  });
  say(`idle without static roles: ${(await idleCost()).toFixed(1)} ms of processor time a second`);
  const startedMs = performance.now();
  let next = 0;
  const role = { db_name: 'pg', rotation_period: '720h', skip_import_rotation: true };
  const active = await cluster.active();
  const writer = async () => {
    while (next < waiting) {
      if (next % 20_000 === 0) say(`${next} static roles`);
      const username = `r${next++}`;
      await write(`database/static-roles/${username}`, { ...role, username }, active);
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, writer));
  say(`${waiting} static roles made in ${((performance.now() - startedMs) / 1000).toFixed(0)} s`);
  say(`idle with them: ${(await idleCost()).toFixed(1)} ms of processor time a second`);

  const statements = [`ALTER ROLE "{{name}}" PASSWORD '{{password}}'`, `INSERT INTO rotated VALUES ('{{name}}')`];
  for (let index = 0; index < busy; index++) {
    const username = `r${waiting + index}`;
    const often = { db_name: 'pg', rotation_period: PERIOD_SECONDS, rotation_statements: statements };
    await write(`database/static-roles/${username}`, { ...often, username });
    await pause((PERIOD_SECONDS * 1000) / busy);
  }
  const calm = new Date();
  await pause(WATCH_MS);
  const killed = new Date();
  say(`rotations while one node leads: ${JSON.stringify(await lateness(calm, killed))}`);
  await cluster.kill(await cluster.active());
  await pause(WATCH_MS);
  say(`after it was killed: ${JSON.stringify(await lateness(killed, new Date()))}`);
} finally {
  await cluster.stop();
  await administrator.end();
  await database.program.remove();
}
