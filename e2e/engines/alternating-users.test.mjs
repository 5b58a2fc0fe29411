/** Alternating users in a namespace of a cluster, through a standby. The real servers judge each credential. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { Cluster } from '../harness/cluster.mjs';
import { blocksOf } from '../harness/printed-commands.mjs';
import { shell } from '../harness/printed-examples.mjs';
import { eventually } from '../harness/program.mjs';
import { restore, save } from '../harness/snapshots.mjs';
import { verifyStorage } from '../harness/verify.mjs';
import { ADMINISTRATOR, PAGE, startSystems } from './alternating-servers.mjs';

const OWNER = ['database', 'ldap', 'sys/mounts']
  .map((path) => `path "${path}/*" { capabilities = ["create", "read", "update", "delete"] }`)
  .join('\n');
const READER = ['database/static-creds', 'ldap/static-cred']
  .map((path) => `path "${path}/*" { capabilities = ["read"] }`)
  .join('\n');

const cleanups = new AsyncDisposableStack();
const passwords = new Set();
let cluster, owner, systems;

async function request(method, path, body, token = owner) {
  const [standby] = await cluster.standbys();
  return cluster.request(standby, method, `team/${path}`, { ...(body && { body }), token });
}
async function send(...args) {
  const { status, body } = await request(...args);
  assert.ok(status < 300, `${args[1]}: ${status} ${JSON.stringify(body)}`);
  return body;
}
const write = (path, body, token) => send('POST', path, body, token);
async function served({ creds }, token) {
  const { username, password } = (await send('GET', creds, undefined, token)).data;
  passwords.add(password);
  return { username, password };
}
async function rotate(system, token) {
  await write(system.rotate, { force: true });
  return served(system, token);
}
const whichWork = (system, logins) => Promise.all(logins.map(system.works));
const newToken = async (policy) =>
  (await write('auth/token/create', { policies: [policy] }, cluster.token)).auth.client_token;
const respond = async (token) => (await write('sys/incidents/respond', { token }, cluster.token)).data;
const hasFailingTask = async () =>
  (await cluster.cli(await cluster.active(), ['operator', 'check'])).stdout.includes('task-failing');
const variables = async () => ({
  VAULT_ADDR: (await cluster.standbys())[0].url,
  VAULT_TOKEN: owner,
  VAULT_NAMESPACE: 'team',
  HOME: cluster.folder,
});

before(async () => {
  cluster = await Cluster.start({ nodes: 3 });
  cleanups.defer(() => cluster.stop());
  await cluster.must('POST', 'sys/audit/file', {
    type: 'file',
    options: { file_path: join(cluster.folder, 'audit.log') },
  });
  await cluster.must('POST', 'sys/namespaces/team');
  await cluster.must('POST', 'team/sys/policies/acl/owner', { policy: OWNER });
  await cluster.must('POST', 'team/sys/policies/acl/reader', { policy: READER });
  await cluster.must('POST', 'team/sys/auth/userpass', { type: 'userpass' });
  owner = await newToken('owner');
  systems = await startSystems({ write, variables: await variables(), folder: cluster.folder }, cleanups);
});
after(() => cleanups.disposeAsync());

it('lets each user change what the other has created, as the manual sets them up', async () => {
  const { PostgreSQL, MariaDB } = systems;
  for (const system of [PostgreSQL, MariaDB]) {
    await system.run(await served(system), 'CREATE TABLE orders (id int)');
    await system.run(await rotate(system), 'ALTER TABLE orders ADD total int');
  }
  await MariaDB.run(await served(MariaDB), 'CREATE DEFINER = CURRENT_ROLE VIEW totals AS SELECT total FROM orders');
  await MariaDB.run(await rotate(MariaDB), 'SELECT * FROM totals');
});

it('ends both passwords with the commands of the manual', async () => {
  const system = systems.PostgreSQL;
  const leaked = [await served(system), await rotate(system)];
  await shell(blocksOf(PAGE, 'After a leak').join('\n'), cluster.folder, await variables());
  assert.deepEqual(await whichWork(system, [...leaked, await served(system)]), [false, false, true]);
});

it('replaces both passwords in an incident, and terminates the sessions of both users', async () => {
  const token = await newToken('reader');
  const leaks = [];
  for (const system of Object.values(systems))
    for (const login of [await served(system, token), await rotate(system, token)])
      leaks.push({ system, login, session: await system.connect(login) });
  const report = await respond(token);
  assert.deepEqual(
    report.static_roles.map(({ status }) => status),
    ['rotated', 'rotated', 'rotated'],
  );
  for (const { system, login, session } of leaks) {
    assert.equal(await system.works(login), false, `${system.creds}: ${login.username}`);
    if (system === systems.LDAP) await session.end();
    else await assert.rejects(session.query('SELECT 1'));
    assert.equal(await system.works(await served(system)), true);
  }
});

it('reports a failure if only one password was replaced', async () => {
  const system = systems.PostgreSQL;
  const token = await newToken('reader');
  const leaked = await served(system, token);
  system.server.run(`ALTER ROLE ${leaked.username} SUPERUSER`);
  const failed = await respond(token);
  assert.deepEqual(
    [failed.contained, failed.static_roles[0].status, await system.works(leaked)],
    [false, 'failed', true],
  );
  system.server.run(`ALTER ROLE ${leaked.username} NOSUPERUSER`);
  assert.deepEqual([(await respond(token)).static_roles[0].status, await system.works(leaked)], ['rotated', false]);
});

const LOCKS = {
  PostgreSQL: (name) => [`ALTER ROLE ${name} NOLOGIN`, `ALTER ROLE ${name} LOGIN`],
  MariaDB: (name) => [`ALTER USER ${name} ACCOUNT LOCK`, `ALTER USER ${name} ACCOUNT UNLOCK`],
};

for (const [heading, statementsFor] of Object.entries(LOCKS))
  it(`serves no locked user of ${heading}, raises a condition, and still contains an incident`, async () => {
    const system = systems[heading];
    const token = await newToken('reader');
    const [idle, login] = [await served(system, token), await rotate(system, token)];
    const [lock, unlock] = statementsFor(idle.username);
    system.server.run(lock);
    const { status, body } = await request('POST', system.rotate, { force: true });
    assert.equal(status, 400);
    assert.match(body.errors[0], /cannot log in/);
    await eventually('the condition', hasFailingTask, 60_000);
    assert.deepEqual([await served(system), await system.works(login)], [login, true]);

    assert.equal((await respond(token)).static_roles[0].status, 'rotated');
    system.server.run(unlock);
    assert.deepEqual(await whichWork(system, [idle, login, await served(system)]), [false, false, true]);
    await eventually('the end of the condition', async () => !(await hasFailingTask()), 60_000);
  });

it('replaces both passwords in an offboarding, once, and ends their sessions', async () => {
  await write('auth/userpass/users/ann', { password: 'ann-password', token_policies: 'reader' }, cluster.token);
  const { auth } = await write('auth/userpass/login/ann', { password: 'ann-password' }, '');
  const system = systems.PostgreSQL;
  const known = [await served(system, auth.client_token), await rotate(system, auth.client_token)];
  const session = await system.connect(known[0]);
  const remove = async (...args) =>
    cluster.cli(await cluster.active(), ['access', 'remove', '-namespace=team', ...args]);
  assert.match((await remove('userpass/ann')).stdout, /static-creds\/app.*both users get new passwords/);
  assert.deepEqual(await whichWork(system, known), [true, true]);

  system.server.run(`ALTER ROLE ${known[1].username} SUPERUSER`);
  assert.equal((await remove('-yes', 'userpass/ann')).code, 2);
  system.server.run(`ALTER ROLE ${known[1].username} NOSUPERUSER`);
  const { code, stdout, stderr } = await remove('-yes', auth.entity_id);
  assert.equal(code, 0, stdout + stderr);
  const current = await served(system);
  assert.deepEqual(await whichWork(system, [...known, current]), [false, false, true]);
  await assert.rejects(session.query('SELECT 1'));
  assert.equal((await remove('-yes', auth.entity_id)).code, 0);
  assert.deepEqual(await served(system), current);
});

it('takes a second user after the approval that its policy asks for', async () => {
  const { role, server } = systems.PostgreSQL;
  const path = role.replace(/app$/, 'approved');
  const asRoot = (to, body) => write(to, body, cluster.token);
  const approval = 'control_group = { factor "leads" { identity { group_names = ["leads"] } } }';
  const policy = `path "${path}" { capabilities = ["create", "update"]\n${approval} }
    path "sys/control-group/authorize" { capabilities = ["update"] }`;
  await asRoot('sys/policies/acl/held', { policy });
  const logIn = async (name) => {
    await asRoot(`auth/userpass/users/${name}`, { password: 'a-password', token_policies: 'held' });
    return (await write(`auth/userpass/login/${name}`, { password: 'a-password' }, '')).auth;
  };
  const [requester, lead] = [await logIn('bob'), await logIn('eve')];
  await asRoot('identity/group', { name: 'leads', member_entity_ids: [lead.entity_id] });
  server.run('CREATE ROLE one LOGIN; CREATE ROLE two LOGIN; GRANT one, two TO engine WITH ADMIN OPTION');
  await write('database/config/shop', { allowed_roles: 'app,approved' });
  await write(path, { db_name: 'shop', username: 'one', rotation_period: '720h' });

  const { wrap_info: held } = await write(path, { alternate_username: 'two' }, requester.client_token);
  await write('sys/control-group/authorize', { accessor: held.accessor }, lead.client_token);
  await write('sys/wrapping/unwrap', { token: held.token }, requester.client_token);
  assert.equal((await send('GET', path)).data.alternate_username, 'two');
});

const GATES = ['before the change', 'after the change'];
const passGate = (gate) => [`DO GET_LOCK('${gate}', 60)`, `DO RELEASE_LOCK('${gate}')`];

for (const trigger of ['manual', 'scheduled'])
  for (const step of [...GATES, 'after the commit'])
    it(`rotates once if the active node is killed ${step} of a ${trigger} rotation`, async () => {
      const system = systems.MariaDB;
      const alter = `ALTER USER '{{name}}'@'%' IDENTIFIED BY '{{password}}'`;
      await write(system.role, { rotation_statements: [...passGate(GATES[0]), alter, ...passGate(GATES[1])] });
      const former = await served(system);
      const keeper = await system.connect(former);
      const gate = GATES.includes(step) ? step : GATES[0];
      await keeper.query(`DO GET_LOCK('${gate}', 60)`);
      const active = await cluster.active();
      // The request fails with its node.
      const sent =
        trigger === 'manual'
          ? cluster.request(active, 'POST', `team/${system.rotate}`, { body: { force: true } }).catch(() => undefined)
          : write(system.role, { rotation_period: 5 });
      const watcher = await system.connect(ADMINISTRATOR);
      const waiting = "SELECT 1 FROM information_schema.processlist WHERE state = 'User lock'";
      await eventually('the rotation waits', async () => (await watcher.query(waiting))[0].length > 0);
      await write(system.role, { rotation_period: '720h' });
      const isRotated = async () => (await served(system)).username !== former.username;
      if (gate !== step) {
        await keeper.query('DO RELEASE_ALL_LOCKS()');
        await eventually('the rotation', isRotated);
        await sent;
      }
      await cluster.kill(active);
      await Promise.all([sent, keeper.end(), watcher.end()]);
      await cluster.restart(active);
      await cluster.ready();
      if (trigger === 'manual' && gate === step) await write(system.rotate);
      await eventually('the rotation', isRotated, 60_000);
      const current = await served(system);
      assert.deepEqual(await whichWork(system, [former, current]), [true, true]);
      await verifyStorage(cluster);
      assert.deepEqual(await served(system), current);
    });

it('names both users after an exact rollback, and recovers as its remedy says', async () => {
  const system = systems.PostgreSQL;
  const archive = await save(cluster, await cluster.active());
  const lost = [await rotate(system), await rotate(system)];
  const query = '?repeat_revocations=false';
  const { status, text } = await restore(cluster, await cluster.active(), archive, { query });
  assert.ok(status < 300, text);
  await cluster.ready();
  const listed = await eventually('the leftovers', () =>
    cluster.must('GET', 'sys/storage/raft/restore-leftovers?list=true'),
  );
  const { details, remedy } = Object.values(listed.data.key_info).find(({ type }) => type === 'static-role');
  assert.deepEqual(details, { username: 'app_a', alternate_username: 'app_b' });
  assert.match(remedy, /rotate-role\/app in this mount with revoke_former=true/);
  await eventually(
    'the revocation',
    async () => (await request('POST', system.rotate, { revoke_former: true })).status < 300,
  );
  const renewed = [await served(system), await rotate(system)];
  assert.deepEqual(await whichWork(system, [...lost, ...renewed]), [false, false, true, true]);
  await verifyStorage(cluster);
});

it('keeps serving, and raises a condition, if the idle user is dropped', async () => {
  const system = systems.PostgreSQL;
  let login = await served(system);
  if (login.username === 'app_b') login = await rotate(system);
  system.server.run('DROP ROLE app_b');
  assert.equal((await request('POST', system.rotate, { force: true })).status, 400);
  await write(system.role, { rotation_period: 5 });
  await eventually('the condition', hasFailingTask, 60_000);
  assert.deepEqual([await served(system), await system.works(login)], [login, true]);
  await write(system.role, { alternate_username: '', rotation_period: '720h' });
  assert.equal(await system.works(await rotate(system)), true);
});

it('has written no password to a log', () => {
  const logs = cluster.logs(Infinity) + readFileSync(join(cluster.folder, 'audit.log'), 'utf8');
  assert.equal([...passwords].filter((password) => logs.includes(password)).length, 0);
});
