/** Auth methods, tokens, identity and system settings of a real Vault, imported from its snapshot and verified. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { MOUNT_TRANSLATORS } from '../../libs/clients/import/dist/translate/translators.js';
import { call, must, startDevServer } from '../harness/cluster.mjs';
import { coffer } from '../harness/program.mjs';
import { WITH_GROUPS, fill } from './import-auth/fill.mjs';
import { INSTANCE, postAs, startServer, startServices } from './import-auth/servers.mjs';
import { fillForVerify, verifyChangedCopy, verifyCorrectCopy } from './import-verify/checks.mjs';
import { environment, skipWithout, vault } from './programs.mjs';

const METHODS = ['userpass', 'approle', 'jwt', 'kubernetes', 'ldap', 'radius', 'github', 'okta', 'aws iam', 'aws ec2'];

/** Read from both servers: Coffer must return every field as Vault does. */
const COMPARED = [
  ...[
    'userpass/users/ann',
    'approle/role/web',
    'jwt/config',
    'jwt/role/ci',
    'kubernetes/config',
    'kubernetes/role/web',
  ],
  ...['ldap/config', 'ldap/groups/staff', 'radius/config', 'radius/users/ann', 'cert/config', 'cert/certs/web'],
  ...['github/config', 'github/map/teams/staff', 'github/map/users/ann'],
  ...['okta/config', 'okta/groups/staff', 'okta/users/ann'],
  ...['client', 'identity', 'sts/210987654321', 'certificate/own'].map((name) => `aws/config/${name}`),
  ...['aws/config/tidy/identity-accesslist', 'aws/config/tidy/roletag-denylist', 'aws/role/user', 'aws/role/host'],
]
  .map((path) => `auth/${path}`)
  .concat(['sys/auth/token/tune', 'sys/auth/userpass/tune', 'sys/config/cors'])
  .concat(['sys/config/auditing/request-headers', 'sys/config/ui/headers/X-Own', 'sys/quotas/config'])
  .concat(['sys/quotas/rate-limit/logins', 'sys/rotate/config', 'sys/storage/raft/autopilot/configuration']);

const read = async (server, path) => (await must(server, 'GET', path)).data;
const statusOf = async ({ url }, token, path) => (await call(url, 'GET', path, { token })).status;

describe('operator import of auth methods, tokens and settings', { skip: skipWithout(vault) }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'coffer-import-auth-'));
  let services, source, target, filled, report;

  /** Not synchronous: this process also serves the auth methods' requests. */
  const run = (program, { url, token }, ...args) =>
    new Promise((resolve) => {
      const env = environment({ HOME: folder, VAULT_ADDR: url, VAULT_TOKEN: token, VAULT_SOURCE_TOKEN: source.token });
      execFile(program, args, { env, cwd: folder }, (error, stdout, stderr) =>
        resolve({ status: error?.code ?? 0, output: stdout + stderr }),
      );
    });
  const snapshot = () => run(vault, source, 'operator', 'raft', 'snapshot', 'save', 'vault.snap');
  const importInto = (server, flag) => run(coffer, server, 'operator', 'import', flag, '-keys-file=keys', 'vault.snap');
  const login = (server, name, change = {}) => {
    const [path, body] = filled.logins[name];
    return call(server.url, 'POST', `auth/${path}`, { body: { ...body, ...change } });
  };

  before(async () => {
    services = await startServices(folder);
    [source, target] = await Promise.all([startServer(vault, 'vault', folder), startServer(coffer, 'coffer', folder)]);
    filled = await fill(source, services);
    await fillForVerify({ folder, source, target, filled });
    writeFileSync(join(folder, 'keys'), source.key);
    await snapshot();
    // IAM would now resolve the bound user to another ID.
    services.aws.userId = 'AIDASECOND';
    const { status, output } = await importInto(target, '-yes');
    services.aws.userId = 'AIDAFIRST';
    assert.equal(status, 0, output);
    report = output;
  });
  after(async () => {
    await Promise.all([source?.stop(), target?.stop(), services?.stop()]);
    rmSync(folder, { recursive: true, force: true });
  });

  describe('operator import verify of the copy', verifyCorrectCopy);

  it('has an importer for every auth method that both servers have', async () => {
    const [theirs, ours] = [await read(source, 'sys/plugins/catalog'), await read(target, 'sys/plugins/catalog')];
    const imported = MOUNT_TRANSLATORS.filter(({ table }) => table === 'auth').flatMap(({ types }) => types);
    assert.deepEqual(
      ours.auth.filter((type) => theirs.auth.includes(type) && !imported.includes(type)),
      [],
    );
  });

  it('reports the audit device with its command, and no unknown entries', () => {
    assert.match(report, /audit device file\/ .*audit enable -path=file\/ file .*file_path=/);
    assert.match(report, /username_as_alias=false +1 +it is imported as true/);
    assert.match(report, /batch tokens .* 1 /);
    assert.doesNotMatch(report, /has no importer/);
  });

  it('imports from the running server too, and reports the settings that it cannot read', async () => {
    const server = { ...(await startDevServer()), token: 'root' };
    try {
      const { status, output } = await run(coffer, server, 'operator', 'import', '-yes', '-force', source.url);
      assert.equal(status, 0, output);
      assert.match(output, /key rotation +settings +1 +sys\/raw does not return them/);
      assert.match(output, /autopilot .*Coffer does not use Raft storage/);
      await must({ url: server.url, token: filled.tokens.ldap.client_token }, 'POST', 'auth/token/renew-self');
    } finally {
      await server.stop();
    }
  });

  for (const path of COMPARED)
    it(`keeps ${path}`, async () => {
      const [theirs, ours] = [await read(source, path), await read(target, path)];
      const expected = { ...theirs, ...(path === 'auth/ldap/config' && { username_as_alias: true }) };
      assert.deepEqual(Object.fromEntries(Object.keys(theirs).map((name) => [name, ours[name]])), expected);
    });

  it('keeps the tuning of identity/', async () => {
    assert.deepEqual((await read(target, 'sys/mounts/identity/tune')).audit_non_hmac_request_keys, ['name']);
  });

  it('keeps the entity of an alias on a local mount', async () => {
    const { auth } = await must({ url: target.url }, 'POST', 'auth/local/login/bob', { password: 'secret' });
    assert.equal(auth.entity_id, filled.localEntity);
  });

  it('keeps the IDs and metadata of aliases, and the members of external groups', async () => {
    const paths = Object.values(filled.tokens).map(({ entity_id: id }) => `identity/entity/id/${id}`);
    for (const path of [...paths, ...Object.values(filled.groups).map((id) => `identity/group/id/${id}`)]) {
      const [theirs, ours] = [await read(source, path), await read(target, path)].map((data) => ({
        members: data.member_entity_ids,
        aliases: (data.aliases ?? [data.alias]).map((alias) => [alias.id, alias.name, { ...alias.metadata }]),
      }));
      assert.deepEqual(ours, theirs);
    }
  });

  it('keeps the access that tokens have through external groups and alias metadata', async () => {
    for (const name of WITH_GROUPS)
      assert.equal(await statusOf(target, filled.tokens[name].client_token, 'kv/staff'), 200, name);
    assert.equal(await statusOf(target, filled.tokens.jwt.client_token, 'kv/shop'), 200);
    for (const path of ['kv/staff', 'kv/shop'])
      assert.equal(await statusOf(target, filled.tokens.approle.client_token, path), 403);
  });

  for (const name of METHODS)
    it(`renews a token of ${name}, and a new login is the same entity`, async () => {
      const old = filled.tokens[name];
      const { auth } = await must({ url: target.url, token: old.client_token }, 'POST', 'auth/token/renew-self');
      assert.equal(auth.lease_duration, 7200);
      const { body } = await login(target, name);
      assert.deepEqual(
        [body.auth?.entity_id, body.auth?.policies],
        [old.entity_id, old.policies],
        JSON.stringify(body),
      );
    });

  it('renews a token of cert for its own certificate only, and keeps the CRL', async () => {
    const post = async (client, ...rest) => (await postAs(target, services.ca, filled.clients[client], ...rest)).status;
    const renewal = ['auth/token/renew-self', filled.tokens.cert.client_token];
    assert.deepEqual([await post('valid', ...renewal), await post('other', ...renewal)], [200, 403]);
    assert.deepEqual([await post('other', 'auth/cert/login'), await post('revoked', 'auth/cert/login')], [200, 400]);
  });

  it('stops renewing a Kubernetes token that its role no longer allows', async () => {
    await must(target, 'POST', 'auth/kubernetes/role/web', { bound_service_account_names: 'other' });
    const token = filled.tokens.kubernetes.client_token;
    assert.equal((await call(target.url, 'POST', 'auth/token/renew-self', { token })).status, 403);
  });

  it('keeps the nonce of an EC2 instance, and denied role tags', async () => {
    assert.equal((await read(target, `auth/aws/identity-accesslist/${INSTANCE}`)).role, 'host');
    assert.match((await login(target, 'aws ec2', { nonce: 'second' })).body.errors[0], /nonce mismatch/);
    services.aws.roleTag = services.aws.deniedTag;
    assert.match((await login(target, 'aws ec2')).body.errors[0], /deny listed/);
  });

  it('keeps each cubbyhole with its token', async () => {
    const as = (token) => ({ url: target.url, token });
    assert.deepEqual(await read(as(filled.tokens.userpass.client_token), 'cubbyhole/deep/note'), { mine: true });
    assert.deepEqual(await read(as(source.token), 'cubbyhole/note'), { root: true });
    assert.deepEqual(await read(as('custom'), 'cubbyhole/note'), { custom: true });
    assert.equal(await statusOf(target, source.token, 'cubbyhole/deep/note'), 404);
  });

  it('unwraps responses as Vault does, once', async () => {
    for (const { token, creation_path: path } of Object.values(filled.wrapped)) {
      assert.equal((await must(target, 'POST', 'sys/wrapping/lookup', { token })).data.creation_path, path);
      const unwrap = ({ url }) => call(url, 'POST', 'sys/wrapping/unwrap', { token });
      const [theirs, ours] = [await unwrap(source), await unwrap(target)];
      assert.deepEqual({ ...ours.body, request_id: '' }, { ...theirs.body, request_id: '' });
      assert.equal((await unwrap(target)).status, 400);
    }
  });

  describe('with restrictions that Coffer cannot have', () => {
    const deny = 'path "kv/app" { capabilities = ["deny"] }';
    const put = (path, body) => must(source, 'POST', path, body);
    let server, denied;
    before(async () => {
      await put('sys/policies/acl/limit', { policy: deny });
      denied = (await put('auth/token/create', { policies: ['app', 'limit'] })).auth.client_token;
      await put('auth/ldap/users/ann', { policies: 'limit' });
      await snapshot();
      server = { ...(await startDevServer()), token: 'root' };
      await must(server, 'POST', 'sys/policies/acl/limit', { policy: 'path "kv/*" { capabilities = ["read"] }' });
    });
    after(() => server?.stop());

    it('predicts and holds back what names a policy that was not imported, and nothing else', async () => {
      for (const flag of ['-dry-run', '-yes']) {
        const { status, output } = await importInto(server, flag);
        assert.equal(status, 2, output);
        assert.match(output, /policy "limit" +1 +Coffer already has a different policy/);
        assert.match(output, /tokens +1 +held back because the policy "limit"/);
      }
      assert.equal(await statusOf(server, denied, 'auth/token/lookup-self'), 403);
      assert.equal((await login(server, 'ldap')).body.auth, undefined);
      assert.equal(await statusOf(server, filled.tokens.approle.client_token, 'kv/app'), 200);
    });

    it('imports the rest once the cause is fixed, and nothing that was deleted since', async () => {
      const revoked = filled.tokens.approle.client_token;
      await must(server, 'POST', 'auth/token/revoke', { token: revoked });
      for (const name of ['limit', 'staff']) await must(server, 'DELETE', `sys/policies/acl/${name}`);
      const { status, output } = await importInto(server, '-yes');
      assert.equal(status, 0, output);
      assert.equal(await statusOf(server, denied, 'auth/token/lookup-self'), 200);
      assert.equal(await statusOf(server, denied, 'kv/app'), 403);
      assert.ok((await login(server, 'ldap')).body.auth.policies.includes('limit'));
      assert.equal(await statusOf(server, revoked, 'auth/token/lookup-self'), 403);
      assert.equal(await statusOf(server, 'root', 'sys/policies/acl/staff'), 404);
    });
  });

  describe('operator import verify after changes', verifyChangedCopy);
});
