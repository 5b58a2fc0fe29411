/** What a primary acknowledges, rejects and postpones while the link to its secondary is down. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import pg from 'pg';
import { runPostgresqlWithPasswords } from '../../libs/testing/dist/databases/index.js';
import { warningsOf } from '../harness/call.mjs';
import { eventually } from '../harness/program.mjs';
import { DR, Site, caughtUp, link } from '../harness/sites.mjs';

const CREATE = `CREATE ROLE "{{name}}" WITH LOGIN PASSWORD '{{password}}'`;
const PASSWORDS = "SELECT rolpassword FROM pg_authid WHERE rolname IN ('app', 'steward') ORDER BY rolname";
const UNCONFIRMED = /no DR secondary has confirmed/;
const NOT_MADE = /strict and no DR secondary is connected/;
const POLICY = { policy: 'path "kv/*" { capabilities = ["read"] }' };

describe('a primary whose secondary is unreachable', () => {
  let a;
  let b;
  let database;
  let administrator;
  const post = (path, body, options) => a.must('POST', path, body, options);
  const read = async (path) => (await a.must('GET', path)).data;
  const logIn = async (mount, name) => (await post(`auth/${mount}/login/${name}`, { password: 'p' })).auth;
  const passwordHashes = async () => (await administrator.query(PASSWORDS)).rows.map((row) => row.rolpassword);

  async function cut(config) {
    await post(`${DR}/config`, { wait_timeout: 1, ...config });
    await caughtUp(a, b);
    for (const { balancer } of [a, b]) balancer.cut();
  }

  async function heal() {
    await post(`${DR}/config`, { wait_timeout: 60, strict: false });
    for (const { balancer } of [a, b]) balancer.heal();
    await caughtUp(a, b);
  }

  before(async () => {
    [a, b, database] = await Promise.all([
      Site.start({ balanced: true }),
      Site.start({ balanced: true }),
      runPostgresqlWithPasswords(),
    ]);
    database.run("CREATE ROLE steward SUPERUSER LOGIN PASSWORD 'steward-pw'; CREATE ROLE app LOGIN");
    administrator = new pg.Client({ host: '127.0.0.1', port: database.port, user: 'coffer', database: 'postgres' });
    await administrator.connect();
    for (const type of ['kv-v2', 'transit', 'database']) await post(`sys/mounts/${type}`, { type });
    await post('database/config/pg', {
      plugin_name: 'postgresql-database-plugin',
      connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${database.port}/postgres?sslmode=disable`,
      username: 'steward',
      password: 'steward-pw',
      allowed_roles: '*',
    });
    await post('database/roles/r', { db_name: 'pg', creation_statements: CREATE });
    await post('database/static-roles/app', { db_name: 'pg', username: 'app', rotation_period: '24h' });
    await post('transit/keys/k');
    await eventually('replication is enabled', () => post(`${DR}/primary/enable`).then(() => true));
    await link(a, b, 'b');
  });
  after(async () => {
    await Promise.all([a?.stop(), b?.stop(), administrator?.end()]);
    await database?.program.remove();
  });

  it('warns from the first moment, and keeps the status', async (t) => {
    t.after(heal);
    await cut();
    for (let count = 0; count < 2; count++)
      assert.match(String((await a.must('GET', 'database/creds/r')).warnings), UNCONFIRMED);
    assert.equal((await a.request('PUT', 'sys/policies/acl/p', POLICY)).status, 204);
    assert.match(warningsOf(await a.request('POST', 'database/rotate-root/pg')).join(), UNCONFIRMED);
  });

  it('postpones scheduled rotations until the secondary is back', async (t) => {
    t.after(heal);
    await cut();
    const former = await passwordHashes();
    await post('database/config/pg', { rotation_period: 10 });
    await post('database/static-roles/app', { rotation_period: 10 });
    await eventually('both are postponed', async () => (await read('sys/tasks/failing')).total === 2);
    assert.deepEqual(await passwordHashes(), former);
    await eventually('it is logged', () => a.cluster.logs(1e8).includes('scheduled rotation postponed'));
    await heal();
    await eventually('both are rotated', async () => (await passwordHashes()).every((hash) => !former.includes(hash)));
    await eventually('none is listed', async () => (await read('sys/tasks/failing')).total === 0);
  });

  it('in strict mode, withdraws access locally and acknowledges none of it', async (t) => {
    t.after(heal);
    await post('sys/audit/file', { type: 'file', options: { file_path: join(a.cluster.folder, 'audit.log') } });
    for (const mount of ['kept', 'gone']) await post(`sys/auth/${mount}`, { type: 'userpass' });
    for (const user of ['kept/users/ann', 'kept/users/bob', 'gone/users/cy'])
      await post(`auth/${user}`, { password: 'p' });
    for (const name of ['locked', 'deleted']) await post(`sys/namespaces/${name}`);
    const { auth: leaked } = await post('locked/auth/token/create', { policies: ['default'] });
    await post('kv-v2/data/s', { data: { value: 1 } });
    const [ann, bob, cy] = [await logIn('kept', 'ann'), await logIn('kept', 'bob'), await logIn('gone', 'cy')];
    await cut({ strict: true });

    const lock = await a.request('POST', 'sys/namespaces/api-lock/lock/locked');
    assert.equal(lock.status, 503);
    const response = await a.request('POST', 'sys/incidents/respond', { token: leaked.client_token });
    assert.deepEqual([response.status, response.body.data?.tokens.length], [503, 1]);
    const withdrawals = [
      ['DELETE', 'auth/kept/users/ann'],
      ['POST', 'auth/kept/users/bob/password', { password: 'q' }],
      ['DELETE', 'sys/auth/gone'],
      ['POST', 'sys/auth/kept/tune', { max_lease_ttl: '1h' }],
      ['POST', 'auth/token/revoke-accessor', { accessor: ann.accessor }],
      ['POST', `identity/entity/id/${bob.entity_id}`, { disabled: true }],
      ['PUT', 'sys/policies/acl/p', POLICY],
      ['POST', 'sys/leases/revoke-prefix/database/creds', { sync: false }],
      ['POST', 'kv-v2/destroy/s', { versions: [1] }],
      ['POST', 'sys/namespaces/api-lock/lock/locked'],
      ['DELETE', 'sys/namespaces/deleted'],
    ];
    // The retries find nothing left to do.
    for (const [method, path, body] of [...withdrawals, ...withdrawals])
      await a.refuses(method, path, body, 503, UNCONFIRMED);
    for (const { client_token: token } of [ann, bob, cy])
      await a.refuses('GET', 'auth/token/lookup-self', undefined, 403, /permission denied/, { token });

    assert.match(lock.body.data.unlock_key, /^\w+$/);
    await post('sys/namespaces/api-lock/unlock/locked', lock.body.data);
    await a.refuses('GET', 'auth/token/lookup-self', undefined, 403, /permission denied/, {
      token: leaked.client_token,
    });
    await post('kv-v2/data/s', { data: { value: 2 } });
    await post('transit/encrypt/k', { plaintext: 'AA==' });
  });

  it('in strict mode, consumes no single-use credential', async () => {
    await post('sys/auth/approle', { type: 'approle' });
    const credentialsOf = async (name, uses) => {
      await post(`auth/approle/role/${name}`, { role_id: name, secret_id_num_uses: uses });
      return { role_id: name, secret_id: (await post(`auth/approle/role/${name}/secret-id`)).data.secret_id };
    };
    const wrapped = await post('sys/wrapping/wrap', { value: 1 }, { headers: { 'x-vault-wrap-ttl': '1h' } });
    const { auth } = await post('auth/token/create', { num_uses: 1 });
    const uses = [
      ['auth/approle/login', await credentialsOf('once', 1)],
      ['sys/wrapping/unwrap', {}, { token: wrapped.wrap_info.token }],
      ['auth/token/lookup-self', {}, { token: auth.client_token }],
    ];
    const unlimited = await credentialsOf('unlimited', 0);
    await cut({ strict: true });
    await a.until('the cut is noticed', ({ secondaries }) => secondaries[0].connection_status === 'disconnected');
    for (const [path, body, options] of uses) await a.refuses('POST', path, body, 503, NOT_MADE, options);
    await post('auth/approle/login', unlimited);
    await heal();
    for (const use of uses) await post(...use);
  });
});
