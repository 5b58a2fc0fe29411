/** A person gets every kind of credential and is removed through a standby. Each is then tried at its consumer. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import pg from 'pg';
import { runPostgresqlWithPasswords } from '../../libs/testing/dist/databases/index.js';
import { registerAgent } from '../access/agent.mjs';
import { enroll } from '../access/totp.mjs';
import { Cluster } from '../harness/cluster.mjs';
import { commandWithOwnLogs, logsOf, noMounts, untilEachNodeAudits } from '../harness/own-logs.mjs';
import { eventually, root } from '../harness/program.mjs';
import { startStore } from '../sync/mocks/index.mjs';

const [, POLICY] = /```hcl\n(.*?)```/s.exec(readFileSync(join(root, 'docs/operations/offboarding.md'), 'utf8'));
const BASE =
  'path "*" { capabilities = ["create", "read", "update", "patch", "delete", "list", "subscribe", "sudo"]\n subscribe_event_types = ["*"] }';
const GUARD = `path "secret/data/guarded" {
  capabilities = ["read"]
  control_group = { factor "leads" { identity { group_names = ["leads"]\n approvals = 1 } } }
}`;
const DESTINATION = 'sys/sync/destinations/gh/shop';
const AGENT_RULES = [{ path: '*', capabilities: ['read', 'update'] }];

let cluster, standby, postgresql, receiver, store, operator, agent, accessors, methodId, sshKey, scimToken;
const sessions = [];

const ask = (method, path, body, token = cluster.token, headers = {}) =>
  cluster.request(standby, method, path, { ...(body && { body }), token, headers });
async function must(...request) {
  const { status, body } = await ask(...request);
  assert.ok(status < 300, `${request[1]}: ${status} ${JSON.stringify(body)}`);
  return body;
}
const write = (path, body = {}, token) => must('POST', path, body, token);
const read = (path, token, headers) => must('GET', path, undefined, token, headers);
const works = async (...request) => (await ask(...request)).status < 300;
const tokenFrom = async (...request) => (await write(...request)).auth.client_token;
const isValid = (token) => works('GET', 'auth/token/lookup-self', undefined, token);

async function user(name, settings = {}, mount = 'userpass') {
  await write(`auth/${mount}/users/${name}`, { password: 'p', policies: 'base,guard', ...settings });
  const { auth } = await write(`auth/${mount}/login/${name}`, { password: 'p' }, '');
  return { name, id: auth.entity_id, token: auth.client_token };
}

async function connect({ username, password }) {
  const client = new pg.Client({
    host: '127.0.0.1',
    port: postgresql.port,
    database: 'postgres',
    user: username,
    password,
  });
  // A terminated session reports its end here, and by failing its next query.
  client.on('error', () => undefined);
  await client.connect();
  sessions.push(client);
  return client;
}
const succeeds = (promise) =>
  promise.then(
    () => true,
    () => false,
  );

async function remove(name, ...flags) {
  const { code, stdout, stderr } = await cluster.cli(
    standby,
    ['access', 'remove', '-format=json', ...flags, name],
    operator,
  );
  assert.ok(stdout, stderr);
  return { code, text: stdout, ...JSON.parse(stdout) };
}

async function working(probes) {
  const names = [];
  for (const [name, probe] of Object.entries(probes)) if (await probe()) names.push(name);
  return names;
}

async function mountEngines() {
  for (const type of ['database', 'pki', 'ssh', 'totp']) await write(`sys/mounts/${type}`, { type });
  await write('sys/mounts/secret', { type: 'kv-v2' });
  for (const name of ['read', 'guarded', 'service', 'agent'])
    await write(`secret/data/${name}`, { data: { key: `canary-of-${name}-1` } });
  await write('database/config/shop', {
    plugin_name: 'postgresql-database-plugin',
    connection_url: `postgresql://keeper:first@127.0.0.1:${postgresql.port}/postgres?sslmode=disable`,
    allowed_roles: '*',
    terminate_sessions: false,
  });
  const role = {
    db_name: 'shop',
    creation_statements: `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}' IN ROLE app`,
  };
  await write('database/roles/app', role);
  await write('database/roles/stuck', { ...role, revocation_statements: 'SELECT * FROM gate; DROP ROLE "{{name}}"' });
  await write('database/static-roles/billing', { db_name: 'shop', username: 'billing', rotation_period: '24h' });
  await write('pki/root/generate/internal', { common_name: 'ca', key_type: 'ec' });
  await write('pki/roles/any', { allow_any_name: true, key_type: 'ec', ttl: '1h' });
  sshKey = (await write('ssh/config/ca', { key_type: 'ed25519' })).data.public_key;
  await write('ssh/roles/any', { key_type: 'ca', allow_user_certificates: true, allowed_users: '*' });
}

async function setUpLogins() {
  await write('sys/namespaces/team');
  const policies = { base: BASE, guard: GUARD, operator: POLICY + POLICY.replaceAll('path "', 'path "team/') };
  for (const [name, policy] of Object.entries(policies)) await write(`sys/policies/acl/${name}`, { policy });
  operator = await tokenFrom('auth/token/create', { policies: ['operator'] });
  for (const type of ['userpass', 'approle', 'passkey']) await write(`sys/auth/${type}`, { type });
  await write('sys/auth/former', { type: 'userpass' });
  accessors = Object.fromEntries(
    Object.entries((await read('sys/auth')).data).map(([path, { accessor }]) => [path, accessor]),
  );
  await write('auth/passkey/config', { origins: 'http://localhost:8200' });
  await write('auth/approle/role/ci', { role_id: 'ci', policies: 'base' });
  await write('auth/token/roles/as', { allowed_entity_aliases: '*', orphan: true });
  await write('identity/oidc/key/app', { allowed_client_ids: '*', algorithm: 'ES256' });
  await write('identity/oidc/role/app', { key: 'app' });
  methodId = (await write('identity/mfa/method/totp', { issuer: 'test' })).data.method_id;
  agent = await registerAgent({ write, must: ({ path }) => read(path) }, '');
  const { auth } = await write('auth/token/create/as', { entity_alias: 'directory', policies: ['base'] });
  await write('identity/scim/client/directory', { access_grant_principal: auth.entity_id });
  scimToken = auth.client_token;
}

async function agentTokenFor({ id }) {
  await agent.addAlias(id);
  await write(`identity/entity/id/${id}`, { policies: 'base' });
  return agent.tokenFor(id, AGENT_RULES);
}

async function tokensAndLeases(person) {
  const { name, id, token } = person;
  const former = await user(name, { token_type: 'batch' }, 'former');
  await write('identity/entity/merge', { from_entity_ids: [former.id], to_entity_id: id });
  const tokens = {
    login: token,
    'merged batch': former.token,
    child: await tokenFrom('auth/token/create', {}, token),
    orphan: await tokenFrom('auth/token/create-orphan', {}, token),
    'orphan batch': await tokenFrom('auth/token/create-orphan', { type: 'batch' }, token),
    agent: await agentTokenFor(person),
  };
  const below = await tokenFrom('team/auth/token/create-orphan', { policies: ['default'] }, token);
  const probes = { 'token in a namespace': () => isValid(below) };
  for (const [kind, each] of Object.entries(tokens)) {
    const { data } = await read('database/creds/app', each);
    const session = await connect(data);
    await session.query('SET ROLE app');
    const wrapping = (await read('secret/data/read', each, { 'x-vault-wrap-ttl': '1h' })).wrap_info.token;
    probes[`${kind}: token`] = () => works('GET', 'secret/data/read', undefined, each);
    probes[`${kind}: database login`] = () => succeeds(connect(data));
    probes[`${kind}: database session`] = () => succeeds(session.query('SELECT 1'));
    probes[`${kind}: wrapping token`] = () => works('POST', 'sys/wrapping/lookup', { token: wrapping });
  }
  return probes;
}

async function loginsAndRequests({ name, id, token }) {
  const groups = ['identity/group/name/leads', 'team/identity/group/name/staff'];
  for (const path of groups) await write(path, { member_entity_ids: [id] });
  const own = (await read('secret/data/guarded', token)).wrap_info.accessor;
  const { accessor } = (await read('secret/data/guarded', (await user('colleague')).token)).wrap_info;
  await write('sys/control-group/authorize', { accessor }, token);
  await write(`auth/passkey/users/${name}`);
  await write('identity/entity-alias', { name, canonical_id: id, mount_accessor: accessors['passkey/'] });
  const { code } = (await write(`auth/passkey/users/${name}/enrolment`)).data;
  return {
    password: () => works('POST', `auth/userpass/login/${name}`, { password: 'p' }, ''),
    'merged password': () => works('POST', `auth/former/login/${name}`, { password: 'p' }, ''),
    invitation: () => works('POST', 'auth/passkey/registration/options', { code }, ''),
    'pending request': () => works('POST', 'sys/control-group/request', { accessor: own }),
    approval: async () => (await write('sys/control-group/request', { accessor })).data.approved,
    ...Object.fromEntries(
      groups.map((path) => [path, async () => (await read(path)).data.member_entity_ids?.includes(id)]),
    ),
  };
}

async function pendingLogin({ name, id }) {
  const { url } = (await write('identity/mfa/method/totp/admin-generate', { method_id: methodId, entity_id: id })).data;
  await write(`totp/keys/${name}`, { url });
  await write(`identity/mfa/login-enforcement/${name}`, { mfa_method_ids: [methodId], identity_entity_ids: [id] });
  const { mfa_request_id } = (await write(`auth/userpass/login/${name}`, { password: 'p' }, '')).auth.mfa_requirement;
  return async () => {
    const mfa_payload = { [methodId]: [(await read(`totp/code/${name}`)).data.code] };
    return works('POST', 'sys/mfa/validate', { mfa_request_id, mfa_payload }, '');
  };
}

/** The keys are the types of their rows. */
async function servicesOf({ name, token }) {
  const login = { role_id: 'ci', secret_id: (await write('auth/approle/role/ci/secret-id', {}, token)).data.secret_id };
  const tokens = [
    await tokenFrom('auth/approle/login', login, ''),
    await tokenFrom('auth/token/create/as', { entity_alias: 'job' }, token),
  ];
  await read('secret/data/service', tokens[0]);
  const lease = (await read('database/creds/app', tokens[1])).data;
  const serial = (await write('pki/issue/any', { common_name: 'shop' }, token)).data.serial_number;
  await write(`auth/userpass/users/${name}-bot`, { password: 'p' }, token);
  const url = `http://127.0.0.1:${receiver.address().port}`;
  await write(`sys/events/webhooks/${name}`, { url, event_types: 'kv*' }, token);
  await write(`secret/data/synced-${name}`, { data: { key: `canary-synced-${name}-1` } });
  await write(`${DESTINATION}/associations/set`, { mount: 'secret', secret_name: `synced-${name}` }, token);
  return {
    certificate: async () => !(await read(`pki/cert/${serial}`)).data.revocation_time,
    lease: () => succeeds(connect(lease)),
    'secret-id': () => works('POST', 'auth/approle/login', login, ''),
    'sync-association': async () =>
      JSON.stringify(await read(`${DESTINATION}/associations`)).includes(`synced-${name}`),
    token: async () => (await Promise.all(tokens.map(isValid))).includes(true),
    webhook: () => works('GET', `sys/events/webhooks/${name}`),
  };
}

const typesOf = (rows) => [...new Set(rows.map(({ type }) => type))].sort();

async function offboard(name) {
  const person = await user(name);
  const held = { ...(await tokensAndLeases(person)), ...(await loginsAndRequests(person)) };
  const services = await servicesOf(person);
  await read('database/static-creds/billing', person.token);
  await read('identity/oidc/token/app', person.token);
  await write('ssh/sign/any', { public_key: sshKey, valid_principals: name }, person.token);
  const completeLogin = await pendingLogin(person);
  const preview = await remove(`userpass/${name}`);
  assert.deepEqual(await working(held), Object.keys(held));
  const report = await remove(`userpass/${name}`, '-yes', `-fingerprint=${preview.fingerprint}`);
  assert.equal(report.code, 0, report.text);
  assert.deepEqual(await working({ ...held, completeLogin }), []);
  assert.deepEqual(await working(services), Object.keys(services));
  assert.deepEqual(report.access.map((row) => row.name).sort(), preview.access.map((row) => row.name).sort());
  assert.doesNotMatch(report.text, /canary|hv[sb]\./);
  const again = await remove(`userpass/${name}`, '-yes');
  assert.deepEqual([again.code, again.access], [0, []]);
  return { report, services };
}

describe('offboarding', { skip: noMounts && 'needs Linux and root' }, () => {
  before(async () => {
    postgresql = await runPostgresqlWithPasswords();
    postgresql.run("CREATE ROLE keeper SUPERUSER LOGIN PASSWORD 'first'; CREATE ROLE app; CREATE ROLE billing LOGIN");
    receiver = createServer((_, response) => response.end('{}')).listen(0, '127.0.0.1');
    await once(receiver, 'listening');
    cluster = await Cluster.start({ nodes: 2, command: commandWithOwnLogs() });
    const active = await cluster.active();
    standby = cluster.nodes.find((node) => node !== active);
    store = await startStore('gh', { writesMax: Infinity });
    await write(DESTINATION, store.fields);
    await write('sys/events/config', { allowed_internal_addresses: '127.0.0.1/32' });
    await mountEngines();
    await setUpLogins();
  });

  after(async () => {
    await Promise.all(sessions.map((session) => session.end()));
    await cluster?.stop();
    await postgresql?.program.remove();
    receiver?.close();
    await store?.close();
  });

  it('ends all that a person holds without an audit log, and says what it cannot know', async () => {
    const { report } = await offboard('ann');
    assert.deepEqual(typesOf(report.services), ['lease', 'sync-association', 'token', 'webhook']);
    assert.match(report.unknown.join(), /secrets that they read.*secret IDs, certificates and users.*SSH/);
  });

  it('fails until a lease is really revoked, also once its token and user are gone', async () => {
    const { data } = await read('database/creds/stuck', (await user('cleo')).token);
    assert.equal((await remove('userpass/cleo', '-yes')).code, 2);
    const again = await remove('userpass/cleo', '-yes');
    assert.deepEqual([again.code, typesOf(again.access)], [2, ['lease']]);
    postgresql.run('CREATE TABLE gate ()');
    assert.deepEqual([(await remove('userpass/cleo', '-yes')).code, await succeeds(connect(data))], [0, false]);
  });

  it("takes the user's ID after SCIM deprovisioning, which cannot undo it, and prints names as text", async () => {
    const { id } = await write('identity/scim/v2/Users', { userName: 'dora' }, scimToken);
    await write('identity/scim/v2/Groups', { displayName: '=1+1\u001b[2J', members: [{ value: id }] }, scimToken);
    const setActive = (active) => must('PUT', `identity/scim/v2/Users/${id}`, { userName: 'dora', active }, scimToken);
    await setActive(false);
    const print = async (flag) => (await cluster.cli(standby, ['access', 'remove', flag, id], operator)).stdout;
    const both = await cluster.cli(standby, ['access', 'remove', '-yes', '-csv', '-format=json', id], operator);
    assert.match(both.stderr, /either -csv or -format/);
    assert.match(await print('-csv'), /'=1\+1/);
    assert.match(await print('-yes'), /membership +=1\+1[ -~]+removed/);
    const { active, groups } = await setActive(true);
    assert.deepEqual([active, groups], [false, []]);
  });

  it('names the rest from the audit logs, and ends services when asked', async () => {
    for (const node of cluster.nodes) mkdirSync(logsOf(node), { recursive: true });
    await write('sys/audit/file', { type: 'file', options: { file_path: join(cluster.folder, 'logs/audit.log') } });
    await untilEachNodeAudits(cluster);
    const { report, services } = await offboard('bob');
    assert.deepEqual(typesOf(report.services), Object.keys(services));
    assert.deepEqual(
      report.secrets.map(({ name }) => name),
      ['secret/read', 'secret/synced-bob', 'database/static-creds/billing'],
    );
    for (const path of ['ssh/sign/any', 'identity/oidc/token/app', 'auth/userpass/users/bob-bot'])
      assert.ok(
        report.remaining.some(({ name }) => name === path),
        path,
      );
    const all = await remove('userpass/bob', '-yes', '-include-services');
    assert.equal(all.code, 0, all.text);
    assert.deepEqual(await working(services), []);
    assert.ok(await works('GET', 'auth/userpass/users/bob-bot'));
    assert.doesNotMatch(JSON.stringify(all.remaining), /webhooks/);
  });

  it('is preceded by a review that shows who has read a secret, if the reviewer may know', async () => {
    await write('sys/mounts/old', { type: 'kv' });
    await write('old/reviewed', { key: 'canary' });
    await read('old/reviewed', (await user('gina', { token_type: 'batch' })).token);
    await write('sys/mounts/old/tune', { options: { version: '2' } });
    await eventually('the upgrade', () => works('GET', 'old/data/reviewed'));
    await read('secret/data/read', (await user('hugo')).token);
    const review = async (token) => (await cluster.cli(standby, ['access', 'who', 'old/reviewed'], token)).stdout;
    // The search has a time limit, and says if it was reached.
    const text = await eventually('a whole search', async () => {
      const printed = await review(cluster.token);
      return !printed.includes('may be missing') && printed;
    });
    assert.match(text, /userpass\/gina .*no live token +\d{4}-/);
    assert.match(text, /token\/root .* \d{4}-\S+ +\d{4}-/);
    assert.match(text, /userpass\/hugo .*! not since \d{4}-/);
    await write('sys/policies/acl/reviewer', { policy: 'path "sys/access/who" { capabilities = ["read", "sudo"] }' });
    assert.match(await review(await tokenFrom('auth/token/create', { policies: 'reviewer' })), /Last use +Policy/);
  });

  it('runs after an approval', async () => {
    await write('sys/policies/acl/held', { policy: GUARD.replace('secret/data/guarded', 'sys/access/remove') });
    const lead = await user('lead');
    await write('identity/group/name/leads', { member_entity_ids: [lead.id] });
    const { token } = await user('requester', { policies: 'operator,held' });
    const person = await user('ida');
    const held = (await write('sys/access/remove', { name: person.id, dry_run: false }, token)).wrap_info;
    await write('sys/control-group/authorize', { accessor: held.accessor }, lead.token);
    const { data } = await write('sys/wrapping/unwrap', {}, held.token);
    assert.deepEqual([data.removed, await isValid(person.token)], [true, false]);
  });

  it('asks for the MFA of its actions before it starts, and once', async () => {
    await write('sys/mfa/method/totp/phone', { issuer: 'test' });
    const policy = 'path "auth/token/revoke-accessor" { capabilities = ["update"]\n mfa_methods = ["phone"] }';
    await write('sys/policies/acl/mfa', { policy });
    const { id, token } = await user('jo', { policies: 'operator,mfa' });
    const code = await enroll({ root: { write }, home: '', caller: { entity: id } }, 'phone');
    const person = await user('kai');
    for (let count = 0; count < 3; count++) await write('auth/token/create-orphan', {}, person.token);
    const send = (headers) => ask('POST', 'sys/access/remove', { name: person.id, dry_run: false }, token, headers);
    assert.deepEqual([(await send()).status, await isValid(person.token)], [403, true]);
    assert.equal((await send({ 'X-Vault-MFA': code })).body.data.removed, true);
  });

  it("finishes the removal of its own caller, with the caller's database session", async () => {
    const { token } = await user('finn', { policies: 'base,operator' });
    const session = await connect((await read('database/creds/app', token)).data);
    const { code, stdout, stderr } = await cluster.cli(
      standby,
      ['access', 'remove', '-yes', '-confirm-self', 'finn'],
      token,
    );
    assert.deepEqual(
      [code, await isValid(token), await succeeds(session.query('SELECT 1'))],
      [0, false, false],
      stdout + stderr,
    );
  });

  it('is matched by incident response, which covers what an agent did for a user', async () => {
    const token = await agentTokenFor(await user('emma'));
    await read('secret/data/agent', token);
    const { secret_id } = (await write('auth/approle/role/ci/secret-id', {}, token)).data;
    await write(`identity/entity/id/${agent.entity}`, { disabled: true });
    const { data } = await write('sys/incidents/respond', { entity_id: 'entity/agent' });
    assert.deepEqual(
      data.still_exposed.map(({ path }) => path),
      ['secret/agent', 'secret/read'],
    );
    assert.doesNotMatch(data.warnings.join(), /log in again/);
    await write(`identity/entity/id/${agent.entity}`, { disabled: false });
    assert.equal(await works('POST', 'auth/approle/login', { role_id: 'ci', secret_id }, ''), false);
    assert.equal(await works('GET', 'secret/data/agent', undefined, token), false);
  });
});
