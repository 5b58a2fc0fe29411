/** Temporary access with the shipped program, as psql and PostgreSQL judge it. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { runPostgresqlWithPasswords } from '../../libs/testing/dist/databases/index.js';
import { Cluster, cleanEnvironment } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { newUser } from '../harness/projects.mjs';
import { startCoffer } from '../harness/running-command.mjs';

const NAMESPACE = 'team';
const CREDENTIALS = ['-set=PGUSER=${db/creds/shop#username}', '-set=PGPASSWORD=${db/creds/shop#password}'];
const PSQL = ['psql', '-XAt', '-h', '127.0.0.1', '-d', 'postgres'];

let cluster;
let postgresql;
/** The CLI talks to this node, which starts as a standby and survives the failover. */
let node;
const people = {};

function start(args, token, options = {}) {
  const env = { ...cleanEnvironment(), HOME: cluster.folder, PGPORT: String(postgresql.port) };
  Object.assign(env, { VAULT_ADDR: node.url, VAULT_NAMESPACE: NAMESPACE, VAULT_TOKEN: token });
  return startCoffer(args, { env, cwd: cluster.folder, ...options });
}

async function must(line, token = cluster.token) {
  const { code, stdout, stderr } = await start(line.split(' '), token).ended;
  assert.equal(code, 0, `${line}: ${stderr}`);
  return stdout;
}

const write = (path, body) => cluster.must('POST', `${NAMESPACE}/${path}`, body);
const listed = async () => JSON.parse(await must('access list -format=json shop'));

/** Starts a request as Ann, and returns once it waits. */
async function request(words, options) {
  const running = start(['access', 'request', '-env=prod', '-reason=INC-42', ...words], people.ann.token, options);
  const [, accessor] = await running.printed(/approval approve -namespace=\S+ (\S+)\n/);
  return { ...running, accessor, approve: () => must(`approval approve ${accessor}`, people.bob.token) };
}

/** Has psql run a query that lasts longer than the test. */
async function openSession(flags = []) {
  const running = await request([...flags, ...CREDENTIALS, 'shop', '--', ...PSQL]);
  await running.approve();
  running.child.stdin.write("SELECT 'connected as ' || current_user;\nSELECT pg_sleep(600);\n");
  const [, user] = await running.printed(/connected as (\S+)\n/);
  return { ...running, user };
}

const assertNoRole = (user) =>
  postgresql.run(`DO $$ BEGIN ASSERT NOT EXISTS (SELECT FROM pg_roles WHERE rolname = '${user}'); END $$`);

before(async () => {
  [cluster, postgresql] = await Promise.all([Cluster.start({ nodes: 3 }), runPostgresqlWithPasswords()]);
  [node] = await cluster.standbys();
  postgresql.run("CREATE ROLE manager SUPERUSER LOGIN PASSWORD 'pw'");
  await cluster.must('POST', `sys/namespaces/${NAMESPACE}`);
  await write('sys/auth/userpass', { type: 'userpass' });
  await write('sys/mounts/db', { type: 'database' });
  await write('db/config/shop', {
    plugin_name: 'postgresql-database-plugin',
    connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${postgresql.port}/postgres?sslmode=disable`,
    allowed_roles: '*',
    username: 'manager',
    password: 'pw',
  });
  const statement = `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'`;
  await write('db/roles/shop', { db_name: 'shop', creation_statements: statement, default_ttl: '24h' });
  await must('project create -protect=prod -on-call=prod=1h -credentials=prod=db/creds/shop shop');
  await write('secret/data/shop/prod', { data: { GREETING: 'hello' } });
  const admin = { url: (await cluster.active()).url, token: cluster.token, namespace: `${NAMESPACE}/` };
  for (const [name, role] of Object.entries({ ann: 'on-call', bob: 'approver', olga: 'owner' })) {
    people[name] = await newUser(admin, name);
    await must(`project add -role=${role} shop userpass/${name}`);
  }
});
after(() => Promise.all([cluster?.stop(), postgresql?.program.remove()]));

it('withdraws the request when the command is interrupted', async () => {
  const { child, ended, accessor } = await request(['shop']);
  child.kill('SIGINT');
  assert.equal((await ended).code, 130);
  assert.equal(JSON.parse(await must(`approval show -format=json ${accessor}`, people.bob.token)).status, 'withdrawn');
});

it("gives a program the environment's secrets and the token, and ends the access with it", async () => {
  const script = 'echo "$GREETING $VAULT_TOKEN"; exit 7';
  const running = await request(['shop', '--', 'sh', '-c', script]);
  await running.approve();
  const { code, stdout } = await running.ended;
  const [greeting, token] = stdout.trim().split(' ');
  assert.deepEqual([code, greeting], [7, 'hello']);
  assert.match(token, /^hvs\./);
  assert.notEqual(token, people.ann.token);
  assert.match((await start(['token', 'lookup'], token).ended).stderr, /invalid token/);
});

it('takes the variables of the project file, as "run" does', async () => {
  const cwd = join(cluster.folder, 'checkout');
  await mkdir(cwd);
  const prod = { paths: ['secret/shop/prod'], variables: { PGUSER: '${db/creds/shop#username}' } };
  writeFileSync(join(cwd, '.coffer.json'), JSON.stringify({ address: node.url, environments: { prod } }));
  const running = await request(['shop', '--', 'sh', '-c', 'echo "$GREETING $PGUSER"'], { cwd });
  await running.approve();
  const { code, stdout, stderr } = await running.ended;
  assert.equal(code, 0, stderr);
  assert.match(stdout, /^hello v-/);
  assertNoRole(stdout.trim().split(' ')[1]);
});

it('closes the connection before "project remove" returns', async () => {
  const { ended, user } = await openSession();
  assert.match(await must('project remove shop userpass/ann', people.olga.token), /Ended the access of ann/);
  assertNoRole(user);
  assert.match((await ended).stderr, /terminating connection/);
  await must('project add -role=on-call shop userpass/ann');
});

it('closes the connection when the membership ends in another way', async () => {
  const { ended } = await openSession();
  await write('identity/group/name/project.shop.on-call', { member_entity_ids: [] });
  assert.match((await ended).stderr, /terminating connection/);
  await must('project add -role=on-call shop userpass/ann');
});

it('fails, also when repeated, while the database does not drop the login', async () => {
  const { ended, user } = await openSession();
  postgresql.run('ALTER ROLE manager NOSUPERUSER');
  for (let run = 0; run < 2; run++) {
    const { code, stderr } = await start(['project', 'remove', 'shop', 'userpass/ann'], people.olga.token).ended;
    assert.equal(code, 2);
    assert.match(stderr, /may still be valid: db\/creds\/shop\//);
  }
  assert.partialDeepStrictEqual(await listed(), [{ valid: false }]);
  postgresql.run('ALTER ROLE manager SUPERUSER');
  await must('project remove shop userpass/ann', people.olga.token);
  assertNoRole(user);
  await ended;
  await must('project add -role=on-call shop userpass/ann');
});

it('closes the connection when the time is up, also after a failover', async () => {
  const { ended, child, user } = await openSession(['-ttl=15s']);
  // The role's own TTL is a day. PostgreSQL must reject the password in time even if Coffer is down.
  const validUntil = `(SELECT rolvaliduntil FROM pg_roles WHERE rolname = '${user}')`;
  postgresql.run(`DO $$ BEGIN ASSERT ${validUntil} < now() + interval '1 minute'; END $$`);
  const [{ expire_time: expireTime }] = await listed();
  await cluster.kill(await cluster.active());
  await cluster.active();
  assert.equal(child.exitCode, null);
  const { stderr } = await ended;
  // A lease lasts whole seconds, so it may end up to one before its token.
  assert.ok(Date.now() >= Date.parse(expireTime) - 1000);
  assert.match(stderr, /terminating connection/);
  await eventually('no access is listed', async () => (await listed()).length === 0);
});

it('takes all other access away while a lease cannot be revoked', async () => {
  const exists = async (path) => (await start(['read', path], cluster.token).ended).code === 0;
  async function failsForLease(line) {
    const { code, stderr } = await start(line.split(' '), cluster.token).ended;
    assert.equal(code, 2);
    assert.match(stderr, /may still be valid: db\/creds\/shop\//);
  }
  await write('sys/mfa/method/totp/phone', { issuer: 'Coffer' });
  await must('project create -emergency-mfa=phone shop');
  const { ended, user } = await openSession();
  postgresql.run('ALTER ROLE manager NOSUPERUSER');
  await failsForLease('project create -remove-on-call=prod -protect=dev shop');
  assert.equal(await exists('auth/token/roles/project.shop.prod.emergency'), false);
  const put = await start(['kv', 'put', 'secret/shop/dev', 'A=1'], people.olga.token).ended;
  assert.match(put.stderr, /approval/);
  for (let run = 0; run < 2; run++) await failsForLease('project delete -yes shop');
  assert.equal(await exists('sys/policies/acl/project.shop.approver'), false);
  postgresql.run('ALTER ROLE manager SUPERUSER');
  await must('project delete -yes shop');
  assertNoRole(user);
  await ended;
});
