/** The manual's `pg` pool, as printed, under load: no transaction fails, and none is committed twice. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import pg from 'pg';
import { runPostgresqlWithPasswords } from '../../libs/testing/dist/databases/index.js';
import { Cluster, cleanEnvironment } from '../harness/cluster.mjs';
import { blocksOf } from '../harness/printed-commands.mjs';
import { saveFiles, shell } from '../harness/printed-examples.mjs';
import { Hopeless, eventually, node, pause, root } from '../harness/program.mjs';

const PAGE = 'applications/node.md';
const SCHEMA = `CREATE ROLE keeper SUPERUSER LOGIN PASSWORD 'keeper';
  CREATE ROLE writers;
  CREATE TABLE orders (number int, writer text DEFAULT session_user);
  GRANT INSERT ON orders TO writers`;
const CREATE_USER = `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}' IN ROLE writers`;
const WAIT_MS = 60_000;

describe("the manual's pg pool", () => {
  let postgresql, cluster, folder, variables;

  async function query(sql) {
    const client = new pg.Client(postgresql.url);
    await client.connect();
    return (await client.query(sql).finally(() => client.end())).rows;
  }

  const writers = async () => (await query('SELECT DISTINCT writer FROM orders')).map(({ writer }) => writer);

  async function setTtls({ token, lease }) {
    await cluster.must('POST', 'auth/approle/role/shop', { token_ttl: token, token_max_ttl: token });
    await cluster.must('POST', 'database/roles/readonly', { default_ttl: lease, max_ttl: lease });
  }

  /** Runs the application during `disturb`, which gets a function that waits for a condition. */
  async function underLoad(t, disturb) {
    await query('TRUNCATE orders');
    const env = { ...cleanEnvironment(), ...variables };
    const child = spawn(node, [join(import.meta.dirname, 'node-pool-load.mjs')], { cwd: folder, env });
    t.after(() => child.kill('SIGKILL'));
    const [output, errors] = [text(child.stdout), text(child.stderr)];
    const until = (what, condition) =>
      eventually(
        what,
        async () => {
          if (child.exitCode !== null) throw new Hopeless(`the application exited: ${await errors}`);
          return condition();
        },
        WAIT_MS,
      );
    await until('a first commit', async () => (await writers()).length > 0);
    await disturb(until);
    child.stdin.end();
    const { sent, failures } = JSON.parse((await output) || assert.fail(await errors));
    assert.deepEqual(failures, []);
    const counts = await query('SELECT count(*)::int AS rows, count(DISTINCT number)::int AS numbers FROM orders');
    assert.deepEqual(counts, [{ rows: sent, numbers: sent }]);
  }

  before(async () => {
    [postgresql, cluster] = await Promise.all([runPostgresqlWithPasswords(), Cluster.start({ nodes: 1 })]);
    postgresql.run(SCHEMA);
    folder = join(cluster.folder, 'application');
    saveFiles(PAGE, folder);
    symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
    const VAULT_ADDR = cluster.nodes[0].url;
    const setup = [...blocksOf('applications/overview.md', 'Setup'), ...blocksOf(PAGE, 'PostgreSQL pool')].join('');
    const admin = { VAULT_ADDR, VAULT_TOKEN: cluster.token };
    const printed = await shell(`${setup}printenv VAULT_ROLE_ID VAULT_SECRET_ID`, folder, admin);
    const [VAULT_ROLE_ID, VAULT_SECRET_ID] = printed.split('\n').slice(-2);
    const database = { PGHOST: '127.0.0.1', PGPORT: String(postgresql.port), PGDATABASE: 'postgres' };
    variables = { VAULT_ADDR, VAULT_ROLE_ID, VAULT_SECRET_ID, ...database };
    await cluster.must('POST', 'sys/mounts/database', { type: 'database' });
    await cluster.must('POST', 'database/config/shop', {
      plugin_name: 'postgresql-database-plugin',
      connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${postgresql.port}/postgres?sslmode=disable`,
      ...{ username: 'keeper', password: 'keeper', allowed_roles: 'readonly' },
    });
    await cluster.must('POST', 'database/roles/readonly', { db_name: 'shop', creation_statements: CREATE_USER });
  });
  after(async () => {
    await cluster?.stop();
    await postgresql?.program.remove();
  });

  it("runs the printed query, and passes on an application's own errors without a second run", async () => {
    writeFileSync(
      join(folder, 'mistakes.mjs'),
      `import './query.mjs';
      import { transaction } from './database.mjs';
      let runs = 0;
      const denied = (client) => (runs++, client.query('SELECT FROM orders'));
      for (const work of [denied, (client) => denied(client).catch(() => {})])
        await transaction(work).catch((error) => console.log(error.message));
      console.log(runs);
      process.exit(0);`,
    );
    const [user, ...rest] = (await shell('node mistakes.mjs', folder, variables)).split('\n');
    assert.match(user, /^v-approle-readonly-/);
    assert.deepEqual(rest, ['permission denied for table orders', 'rolled back, because a statement has failed', '2']);
  });

  for (const [ending, ttls] of [
    ['tokens', { token: 4, lease: 3600 }],
    ['leases', { token: 3600, lease: 4 }],
  ])
    it(`outlives three ${ending}`, async (t) => {
      await setTtls(ttls);
      const countWriters = async (relation) =>
        (await query(`SELECT DISTINCT writer FROM orders WHERE writer ${relation} (SELECT rolname FROM pg_roles)`))
          .length;
      await underLoad(t, async (until) => {
        await until('a new user commits before the former ends', async () => (await countWriters('IN')) >= 2);
        await until('three users are dropped', async () => (await countWriters('NOT IN')) >= 3);
      });
    });

  it('gets a new user when its lease or its token is revoked', async (t) => {
    await setTtls({ token: 3600, lease: 3600 });
    await underLoad(t, async (until) => {
      for (const [index, prefix] of ['database/creds', 'auth/approle', 'database/creds'].entries()) {
        await cluster.must('POST', `sys/leases/revoke-prefix/${prefix}`, {});
        await until('a commit of a new user', async () => (await writers()).length === index + 2);
      }
    });
  });

  it('waits for Coffer, which is away until the user has expired, and for PostgreSQL', async (t) => {
    await setTtls({ token: 4, lease: 4 });
    await underLoad(t, async (until) => {
      const [server] = cluster.nodes;
      await cluster.kill(server);
      await pause(4000);
      const count = (await writers()).length;
      await cluster.restart(server);
      await until('a commit of a new user', async () => (await writers()).length > count);
      await postgresql.program.end('SIGINT');
      await pause(1000);
      await postgresql.program.start();
    });
  });
});
