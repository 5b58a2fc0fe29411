/** Users of a real PostgreSQL and their leases, on three nodes. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import pg from 'pg';
import { runPostgresqlWithPasswords } from '../../libs/testing/dist/databases/index.js';
import { Cluster, call } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';

const CREATE = `CREATE ROLE "{{name}}" WITH LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'`;

describe('the database engine on three nodes', () => {
  let cluster;
  let database;
  let administrator;
  before(async () => {
    database = await runPostgresqlWithPasswords();
    database.run("CREATE ROLE steward SUPERUSER LOGIN PASSWORD 'steward-pw'");
    administrator = new pg.Client({ host: '127.0.0.1', port: database.port, user: 'coffer', database: 'postgres' });
    await administrator.connect();
    cluster = await Cluster.start({ nodes: 3 });
    await write('sys/mounts/database', { type: 'database' });
    await write('database/config/pg', {
      plugin_name: 'postgresql-database-plugin',
      connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${database.port}/postgres?sslmode=disable`,
      username: 'steward',
      password: 'steward-pw',
      allowed_roles: '*',
      max_open_connections: 8,
    });
  });
  after(async () => {
    await cluster?.stop();
    await administrator?.end();
    await database?.program.remove();
  });

  async function write(path, body) {
    const answer = await cluster.request(await cluster.active(), 'POST', path, { body });
    assert.ok(answer.status < 300, `${path}: ${answer.status} ${JSON.stringify(answer.body)}`);
    return answer.body;
  }

  /** Names of those whom PostgreSQL knows. */
  const usersOf = async (role) => {
    const text = 'SELECT rolname FROM pg_roles WHERE rolname LIKE $1';
    return (await administrator.query(text, [`v-%-${role}-%`])).rows.map(({ rolname }) => rolname);
  };
  const leasesOf = async (role) => {
    const { status, body } = await cluster.request(
      await cluster.active(),
      'LIST',
      `sys/leases/lookup/database/creds/${role}`,
    );
    assert.ok(status === 200 || status === 404, `leases: ${status}`);
    return body.data?.keys ?? [];
  };

  it('makes as many users as leases for a token with a use limit that is used at once', async () => {
    await write('database/roles/many', { db_name: 'pg', creation_statements: CREATE, default_ttl: '1h' });
    await write('sys/policies/acl/many', { policy: 'path "database/creds/many" { capabilities = ["read"] }' });
    const { auth } = await write('auth/token/create', { policies: ['many'], num_uses: 50 });
    const answers = await Promise.all(
      Array.from({ length: 12 }, (_, index) =>
        call(cluster.nodes[index % 3].url, 'GET', 'database/creds/many', { token: auth.client_token }),
      ),
    );
    assert.deepEqual([...new Set(answers.map(({ status }) => status))], [200]);
    const given = answers.map(({ body }) => body.data.username).sort();
    assert.deepEqual((await usersOf('many')).sort(), given);
    assert.equal((await leasesOf('many')).length, 12);
    const headers = { 'X-Vault-Token': cluster.token };
    const scrape = async ({ url }) => (await fetch(`${url}/v1/sys/metrics?format=prometheus`, { headers })).text();
    const figures = await Promise.all(cluster.nodes.map(scrape));
    // The connection that checked the settings was closed.
    for (const name of ['NewUser', 'Close'])
      assert.match(figures.join(''), new RegExp(`^vault_database_${name}_count [1-9]`, 'm'));
    // Dashboards sum these over all nodes: one that never led has none.
    const neverLed = figures.filter((text) => /^vault_raft_state_leader 0$/m.test(text));
    for (const text of neverLed) assert.match(text, /^vault_raft_apply 0$.*^vault_raft_commitTime_count 0$/ms);
  });

  it('rotates a static role every few seconds, also when another node leads', async () => {
    database.run("CREATE ROLE clerk LOGIN PASSWORD 'clerk-pw'");
    await write('database/static-roles/clerk', { db_name: 'pg', username: 'clerk', rotation_period: '5s' });
    const read = async () => {
      const { status, body } = await cluster.request(await cluster.active(), 'GET', 'database/static-creds/clerk');
      return status === 200 ? body.data : undefined;
    };
    const letsIn = async () => {
      const { password } = await read();
      const client = new pg.Client({
        host: '127.0.0.1',
        port: database.port,
        user: 'clerk',
        password,
        database: 'postgres',
      });
      await client.connect();
      await client.end();
      return true;
    };
    const first = await read();
    const active = await cluster.active();
    await cluster.kill(active);
    await eventually('another password', async () => (await read())?.password !== first.password);
    await eventually('the password that is shown is right', letsIn);
    await cluster.restart(active);
  });

  it('serves other mounts while a database hangs', async () => {
    await write('sys/mounts/kv', { type: 'kv' });
    await write('database/reset/pg', {});
    await write('database/config/pg', { max_open_connections: 2 });
    database.program.signal('SIGSTOP');
    try {
      const node = await cluster.active();
      let timedOut = 0;
      const hanging = Array.from({ length: 20 }, () =>
        cluster.request(node, 'GET', 'database/creds/many', { timeoutMs: 30_000 }).finally(() => timedOut++),
      );
      for (let count = 0; count < 5; count++)
        assert.equal((await cluster.request(node, 'PUT', 'kv/a', { body: { count: String(count) } })).status, 204);
      assert.equal(timedOut, 0, 'a write of another mount waited');
      for (const { status, body } of await Promise.all(hanging)) {
        assert.equal(status, 500);
        assert.match(body.errors[0], /no response within \d+ s/);
      }
    } finally {
      database.program.signal('SIGCONT');
    }
    await eventually('it serves again', async () => {
      const { status } = await cluster.request(await cluster.active(), 'GET', 'database/creds/many');
      return status === 200;
    });
  });
});
