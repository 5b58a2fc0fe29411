/** Logins with tickets of a real realm: by curl, as browsers do it, and by `coffer login -method=kerberos`, as it is built. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { SLAPD_ADMIN, runKerberos, runSlapd } from '../../libs/testing/dist/databases/index.js';
import { call, cleanEnvironment, startDevServer } from '../harness/cluster.mjs';
import { coffer } from '../harness/program.mjs';

const LDIF = `dn: dc=example,dc=com
objectClass: dcObject
objectClass: organization
dc: example
o: Example

dn: uid=ann,dc=example,dc=com
objectClass: inetOrgPerson
uid: ann
cn: Ann
sn: Berg

dn: cn=engineers,dc=example,dc=com
objectClass: groupOfNames
cn: engineers
member: uid=ann,dc=example,dc=com
`;
const SERVICE = 'HTTP/localhost';

describe('a login with a ticket of Kerberos', () => {
  let realm;
  let slapd;
  let server;
  let userKeytab;

  const write = async (path, body) => {
    const { status } = await call(server.url, 'POST', path, { body, token: server.token });
    assert.equal(status, 204, path);
  };
  /** Gives the service new keys. */
  const configure = (types) =>
    write('auth/kerberos/config', {
      keytab: realm.keytabFor(SERVICE, types).toString('base64'),
      service_account: SERVICE,
    });
  const run = (program, args, { input, env } = {}) =>
    spawnSync(program, args, { env: { ...cleanEnvironment(), ...realm.env, ...env }, encoding: 'utf8', input });
  const kinit = () => {
    const { status, stderr } = run('kinit', ['ann'], { input: 'ann-pw\n' });
    assert.equal(status, 0, stderr);
  };
  const loginByCurl = () => {
    const url = `http://localhost:${new URL(server.url).port}/v1/auth/kerberos/login`;
    const { stdout, stderr } = run('curl', ['-4', '-sS', '-i', '--negotiate', '-u', ':', '-X', 'POST', url]);
    assert.equal(stderr, '');
    const [head, body] = stdout.split('\r\n\r\n').slice(-2);
    return { head, ...JSON.parse(body) };
  };
  const loginByCoffer = (args, env) => {
    const options = ['login', '-no-store', '-format=json', '-method=kerberos'];
    return run(coffer, [...options, ...args], { env: { VAULT_ADDR: server.url, ...env } });
  };

  before(async () => {
    // One after the other: what has started is ended, whatever fails after it.
    realm = await runKerberos();
    slapd = await runSlapd({ ldif: LDIF });
    server = await startDevServer();
    realm.addUser('ann', 'ann-pw');
    userKeytab = join(realm.program.folder, 'bob.keytab');
    writeFileSync(userKeytab, realm.keytabFor('bob'), { mode: 0o600 });
    await write('sys/auth/kerberos', { type: 'kerberos' });
    await write('auth/kerberos/config/ldap', {
      url: `ldap://127.0.0.1:${slapd.port}`,
      userdn: 'dc=example,dc=com',
      userattr: 'uid',
      groupdn: 'dc=example,dc=com',
      binddn: SLAPD_ADMIN.dn,
      bindpass: SLAPD_ADMIN.password,
    });
    await write('auth/kerberos/groups/engineers', { policies: 'build' });
  });
  after(async () => {
    await server?.stop();
    await slapd?.program.remove();
    await realm?.program.remove();
  });

  for (const types of [
    'aes128-cts-hmac-sha1-96',
    'aes256-cts-hmac-sha1-96',
    'aes128-cts-hmac-sha256-128',
    'aes256-cts-hmac-sha384-192',
  ])
    it(`is done by curl, with a key for ${types}`, async () => {
      await configure(types);
      kinit();
      const { auth, errors } = loginByCurl();
      assert.deepEqual(auth?.policies, ['build', 'default'], String(errors));
      assert.deepEqual(auth.metadata, { domain: 'EXAMPLE.COM', user: 'ann' });
    });

  it('fails if the groups cannot be read, and one of them could restrict access', async (t) => {
    const configureGroups = (body) => write('auth/kerberos/config/ldap', body);
    const limit = (capability) =>
      write('sys/policies/acl/limit', { policy: `path "kv/*" { capabilities = ["${capability}"] }` });
    t.after(() => configureGroups({ groupdn: 'dc=example,dc=com', deny_unreadable_groups: true }));
    t.after(() => write('auth/kerberos/groups/outside/staff', { policies: '' }));
    await configure();
    kinit();
    await configureGroups({ groupdn: 'ou=hidden,dc=example,dc=com' });
    await write('auth/kerberos/groups/outside/staff', { policies: 'limit' });
    await limit('read');
    assert.deepEqual(loginByCurl().auth.policies, ['default']);
    await limit('deny');
    assert.match(loginByCurl().errors.join(), /groupdn cannot be read.*"outside\/staff"/);
    await configureGroups({ deny_unreadable_groups: false });
    assert.deepEqual(loginByCurl().auth.policies, ['default']);
  });

  it('also fails if an identity group that could not be read inherits a restriction', async (t) => {
    const send = async (method, path, body) =>
      (await call(server.url, method, path, { body, token: server.token })).body;
    const configureGroups = (groupdn) => write('auth/kerberos/config/ldap', { groupdn });
    t.after(() => configureGroups('dc=example,dc=com'));
    await write('sys/policies/acl/no-kv', { policy: 'path "kv/*" { capabilities = ["deny"] }' });
    const { id } = (await send('POST', 'identity/group', { name: 'contractors', type: 'external' })).data;
    const mount_accessor = (await send('GET', 'sys/auth')).data['kerberos/'].accessor;
    await send('POST', 'identity/group-alias', { name: 'engineers', canonical_id: id, mount_accessor });
    const keytab = realm.keytabFor(SERVICE).toString('base64');
    await write('auth/kerberos/config', { keytab, service_account: SERVICE, add_group_aliases: true });
    t.after(() => write('auth/kerberos/config', { keytab, service_account: SERVICE, add_group_aliases: false }));
    kinit();
    await configureGroups('ou=hidden,dc=example,dc=com');
    assert.deepEqual(loginByCurl().auth.policies, ['default']);
    await send('POST', 'identity/group', { name: 'outsiders', policies: 'no-kv', member_group_ids: id });
    assert.match(loginByCurl().errors.join(), /groupdn cannot be read.*"outsiders"/);
    await configureGroups('dc=example,dc=com');
    assert.deepEqual(loginByCurl().auth.identity_policies, ['no-kv']);
  });

  it('is asked for where there is no ticket', async () => {
    await configure();
    run('kdestroy', []);
    const { head, errors } = loginByCurl();
    assert.match(head, /^HTTP\/1.1 401/);
    assert.match(head, /^www-authenticate: Negotiate\r?$/im);
    assert.deepEqual(errors, ['authentication required']);
  });

  it('is done by the command line, with the ticket of kinit', async () => {
    await configure();
    kinit();
    const { stdout, stderr } = loginByCoffer([`service=${SERVICE}`]);
    assert.equal(JSON.parse(stdout || '{}').auth?.metadata.user, 'ann', stderr);
  });

  it('is done by the command line, with a keytab, and refused to whom the directory does not know', async () => {
    await configure();
    run('kdestroy', []);
    const bob = [`service=${SERVICE}`, 'username=bob', 'realm=EXAMPLE.COM', `keytab_path=${userKeytab}`];
    const { status, stderr } = loginByCoffer(bob);
    assert.equal(status, 2);
    assert.match(stderr, /unable to get user binddn/);
    const without = loginByCoffer([`service=${SERVICE}`]);
    assert.match(without.stderr, /Error authenticating: .*(No credentials cache|not found)/i);
  });

  it('is done by the agent, with a keytab', async () => {
    await configure();
    const [keytab, config, sink] = ['ann.keytab', 'agent.hcl', 'token'].map((name) => join(server.folder, name));
    writeFileSync(keytab, realm.keytabFor('ann'));
    writeFileSync(
      config,
      `auto_auth {
        method "kerberos" {
          exit_on_err = true
          config = { username = "ann", realm = "EXAMPLE.COM", service = "${SERVICE}", keytab_path = "${keytab}" }
        }
        sink "file" { config = { path = "${sink}" } }
      }`,
    );
    const { status, stdout, stderr } = run(coffer, ['agent', `-config=${config}`, '-exit-after-auth'], {
      env: { VAULT_ADDR: server.url },
    });
    assert.equal(status, 0, stdout + stderr);
    const { body } = await call(server.url, 'GET', 'auth/token/lookup-self', { token: readFileSync(sink, 'utf8') });
    assert.equal(body.data.meta.user, 'ann');
  });
});
