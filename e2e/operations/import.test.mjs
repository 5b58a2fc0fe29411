/** A Vault moves in: what people and programs hold of it goes on working. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { call, cleanEnvironment, startDevServer } from '../harness/cluster.mjs';
import { coffer } from '../harness/program.mjs';
import { oldCiphertext } from './filled-engines.mjs';
import { ENTITY, FACTOR, LEASE, MADE, TOKEN, envelopeOf, filledVault } from './filled-vault.mjs';

describe('operator import', () => {
  let folder;
  let server;
  let vault;
  let snapshot;
  let keys;
  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'coffer-moving-'));
    snapshot = join(folder, 'vault.snap');
    keys = join(folder, 'keys');
    vault = await filledVault();
    await vault.server.save(snapshot);
    writeFileSync(keys, vault.server.shares.map((share) => Buffer.from(share).toString('base64')).join('\n'));
    server = await startDevServer();
  });
  after(async () => {
    await server?.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  const run = (...args) => {
    const env = { ...cleanEnvironment(), HOME: folder, VAULT_ADDR: server.url, VAULT_TOKEN: 'root' };
    return spawnSync(coffer, ['operator', 'import', ...args], { encoding: 'utf8', env });
  };
  const ask = async (method, path, body, token = 'root') => call(server.url, method, path, { body, token });
  const read = async (path) => (await ask('GET', path)).body?.data;

  it('shows what comes along and what stays, and changes nothing before it may', async () => {
    const { status, stdout, stderr } = run(`-keys-file=${keys}`, snapshot);
    assert.equal(status, 1, stderr);
    for (const text of [
      /team\/ \(kv\) +secrets with all versions +1/,
      /strange.*Coffer does not support the type made-at-home/,
    ])
      assert.match(stdout, text);
    assert.match(stdout, /ssh\/ \(ssh\) +leases +1 +Coffer does not issue this kind/);
    assert.match(stdout, /mq\/ \(consul\) +unrecognized data \(future\/\) +1 +Coffer has no importer/);
    assert.match(stdout, /guests\/ +tokens of namespaces +1 +they are invalid/);
    assert.match(stderr, /Nothing was changed/);
    assert.equal(await read('sys/policies/acl/app'), undefined);
  });

  it('changes nothing where the keys are wrong, or the snapshot is damaged', async () => {
    const { server: other } = await filledVault();
    const wrong = join(folder, 'wrong');
    writeFileSync(wrong, other.shares.map((share) => Buffer.from(share).toString('hex')).join('\n'));
    assert.match(run('-yes', `-keys-file=${wrong}`, snapshot).stderr, /the unseal keys do not decrypt this snapshot/);
    const damaged = join(folder, 'damaged.snap');
    other.stored('sys/policy/named').fill(0, 10);
    await other.save(damaged);
    const { status, stderr } = run('-yes', `-keys-file=${wrong}`, damaged);
    assert.equal(status, 2);
    assert.match(stderr, /the entry sys\/policy\/named cannot be decrypted/);
    assert.equal(await read('sys/policies/acl/app'), undefined);
  });

  it('predicts a policy that is rejected, and lets nobody in whose group names it', async () => {
    const { server: other } = await filledVault();
    other.put('sys/policy/shared', { Raw: 'path "first/*" {\ncapabilities = ["deny"]\ncapabilities = ["deny"]\n}' });
    const [file, keysFile] = [join(folder, 'rejected.snap'), join(folder, 'rejected.keys')];
    await other.save(file);
    writeFileSync(keysFile, other.shares.map((share) => Buffer.from(share).toString('hex')).join('\n'));
    const own = await startDevServer();
    try {
      for (const flag of ['-dry-run', '-yes']) {
        const { status, stdout } = run(`-address=${own.url}`, flag, `-keys-file=${keysFile}`, file);
        assert.equal(status, 2, stdout);
        assert.match(stdout, /policy "shared" +1 +.*capabilities/);
        assert.match(stdout, /tokens +2 +held back because one of the groups was not imported/);
      }
      const body = { password: 'old password' };
      assert.equal((await call(own.url, 'POST', 'auth/users/login/ann', { body })).status, 400);
      assert.equal((await call(own.url, 'GET', 'first/folder/app', { token: TOKEN })).status, 403);
      assert.equal((await call(own.url, 'GET', 'first/folder/app', { token: 'root' })).status, 200);
    } finally {
      await own.stop();
    }
  });

  it('exits in a dry run as the import will', () => {
    const { status, stderr } = run('-dry-run', `-keys-file=${keys}`, snapshot);
    assert.equal(status, 2, stderr);
    assert.match(stderr, /would be incomplete, because objects stay behind in: .*guests\/: otp\//);
  });

  it('takes over everything at once', async () => {
    const { status, stdout, stderr } = run('-yes', `-keys-file=${keys}`, snapshot);
    assert.equal(status, 2, stdout + stderr);
    assert.match(stderr, /incomplete, because objects stay behind in: .*guests\/: otp\//);
    assert.doesNotMatch(stderr, /guests\/: own\//, 'a KV lease has no credential');
    const { body } = await ask('GET', 'first/folder/app');
    assert.equal(body.data.user, 'ann');
    const mounts = await read('sys/mounts');
    assert.equal(mounts['team/'].accessor, 'team_0ld0ld0');
    assert.equal(mounts['team/'].config.default_lease_ttl, 3600);
  });

  it('keeps the numbers, times and states of versions', async () => {
    const metadata = await read('team/metadata/deep/app');
    assert.deepEqual(
      Object.entries(metadata.versions).map(([number, { destroyed }]) => [number, destroyed]),
      [
        ['2', false],
        ['3', true],
        ['4', false],
      ],
    );
    assert.equal(Date.parse(metadata.created_time), MADE);
    assert.deepEqual(metadata.custom_metadata, { owner: 'ann' });
    assert.deepEqual((await read('team/data/deep/app')).data, { a: 'four' });
    assert.equal((await ask('POST', 'team/undelete/deep/app', { versions: [2] })).status, 204);
    assert.deepEqual((await read('team/data/deep/app?version=2')).data, { a: 'two' });
  });

  it('opens what the old server encrypted, and signs as it did', async () => {
    const ciphertext = oldCiphertext('an old secret');
    const { body } = await ask('POST', 'transit/decrypt/app', { ciphertext });
    assert.equal(Buffer.from(body.data.plaintext, 'base64').toString(), 'an old secret');
    const key = await call(server.url, 'GET', 'ssh/public_key');
    assert.equal(String(key.body).trim(), vault.ssh);
    assert.equal((await read('ssh/roles/people')).issuer_ref, (await read('ssh/config/ca')).issuer_id);
    assert.match((await read('totp/code/phone')).code, /^\d{8}$/);
    assert.deepEqual((await read('database/roles/app')).creation_statements, ['CREATE ROLE "{{name}}"']);
    assert.equal((await read('database/config/shop')).connection_details.username, 'v');
    const { ttl, renewable } = (await ask('POST', 'sys/leases/lookup', { lease_id: LEASE })).body.data;
    assert.deepEqual([ttl > 3000, renewable], [true, true]);
  });

  it('goes on as the same authority, and knows what that revoked', async () => {
    const issuer = await read('pki/issuer/default');
    assert.deepEqual([issuer.issuer_name, issuer.leaf_not_after_behavior], ['main', 'truncate']);
    assert.equal((await read(`pki/cert/${vault.certificates.revoked}`)).revocation_time, MADE / 1000);
    assert.equal((await read(`pki/cert/${vault.certificates.good}`)).revocation_time, 0);
    const role = await read('pki/roles/web');
    assert.deepEqual([role.allowed_ip_sans_cidr, role.ttl], [['10.0.0.0/8'], 3600]);
    const issued = await ask('POST', 'pki/issue/web', { common_name: 'a.example.com' });
    assert.equal(issued.status, 200, JSON.stringify(issued.body));
    assert.equal(issued.body.data.issuing_ca.trim(), (await read('pki/issuer/spare')).certificate.trim());
    assert.equal((await ask('POST', 'pki/revoke', { serial_number: vault.certificates.good })).status, 200);
  });

  it('knows whom other services vouch for', async () => {
    const names = ['jwt/role/ci', 'kubernetes/role/app', 'cert/certs/people'];
    for (const name of names) assert.deepEqual((await read(`auth/${name}`)).token_policies, ['old'], name);
    assert.equal((await read('auth/jwt/role/ci')).clock_skew_leeway, 60);
    assert.equal((await read('auth/kubernetes/config')).kubernetes_host, 'https://127.0.0.1:1');
    assert.equal((await read('auth/ldap/config')).userdn, 'ou=people');
    assert.deepEqual((await read('auth/ldap/users/ann')).policies, ['own']);
  });

  it('signs by the keys that applications know, and knows these by their ids and secrets', async () => {
    const client = await read('identity/oidc/client/web');
    assert.deepEqual([client.client_id, client.client_secret], ['old-client', 'old client secret']);
    assert.deepEqual((await read('identity/oidc/assignment/team')).entity_ids, [ENTITY]);
    assert.deepEqual((await read('identity/oidc/provider/staff')).scopes_supported, ['floor']);
    const { keys: shown } = (await ask('GET', 'identity/oidc/.well-known/keys')).body;
    assert.deepEqual(shown.map(({ kid }) => kid).sort(), ['former-key', 'next-key', 'old-key']);
    await ask('POST', 'sys/policies/acl/own', { policy: 'path "identity/oidc/token/job" { capabilities = ["read"] }' });
    const { token, client_id: audience } = (await ask('GET', 'identity/oidc/token/job', undefined, TOKEN)).body.data;
    const [header, claims] = token.split('.').map((part) => Buffer.from(part, 'base64url').toString());
    assert.equal(JSON.parse(header).kid, 'old-key');
    assert.deepEqual([JSON.parse(claims).sub, audience], [ENTITY, 'old-audience']);
    assert.match(JSON.parse(claims).iss, /^https:\/\/old\.example/);
  });

  it('asks for the codes that authenticators have', async () => {
    const rule = await read('identity/mfa/login-enforcement/pods');
    assert.deepEqual([rule.mfa_method_ids, rule.auth_method_accessors], [[FACTOR], ['auth_kubernetes_0ld0ld0']]);
    assert.equal((await read(`identity/mfa/method/totp/${FACTOR}`)).name, 'phone');
    const body = { method_id: FACTOR, entity_id: ENTITY };
    const again = await ask('POST', 'identity/mfa/method/totp/admin-generate', body);
    assert.match(again.body.warnings.join(), /already has a secret/);
  });

  it('makes namespaces with what is in them', async () => {
    const { stdout } = run('status');
    assert.match(
      stdout,
      /leases of otp\/creds\/app\/ \(1\).*\n.*lease revoke -namespace=guests\/ -prefix otp\/creds\/app\//,
    );
    assert.match(stdout, /guests\/: tokens of namespaces \(1\)/);
    const headers = { 'X-Vault-Namespace': 'guests' };
    const within = (path) => call(server.url, 'GET', path, { token: 'root', headers });
    assert.deepEqual((await within('own/app')).body.data, { guest: true });
    assert.match((await within('sys/policies/acl/guest')).body.data.policy, /own/);
    assert.deepEqual((await read('sys/namespaces/guests')).custom_metadata, { a: 'b' });
  });

  it('lets people and programs in as before, as the same entities', async () => {
    const ann = await ask('POST', 'auth/users/login/ann', { password: 'old password' }, '');
    assert.equal(ann.body.auth?.entity_id, ENTITY);
    assert.deepEqual(ann.body.auth.identity_policies, ['own', 'shared']);
    const asGuest = await ask('GET', 'guests/own/app', undefined, ann.body.auth.client_token);
    assert.deepEqual(asGuest.body.data, { guest: true }, 'her group is a member of a group in the namespace');
    const login = () => ask('POST', 'auth/apps/login', { role_id: 'old-role-id', secret_id: 'old secret id' }, '');
    assert.deepEqual([(await login()).status, (await login()).status, (await login()).status], [200, 200, 400]);
  });

  it('takes the tokens that are about, also in their envelope', async () => {
    for (const token of [TOKEN, envelopeOf(TOKEN), 's.child']) {
      const { status, body } = await ask('GET', 'auth/token/lookup-self', undefined, token);
      assert.equal(status, 200, token);
      assert.equal(body.data.entity_id, ENTITY);
      assert.equal((await ask('GET', 'first/folder/app', undefined, token)).status, 200);
    }
    assert.equal((await ask('GET', 'auth/token/lookup-self', undefined, 's.wrapping')).status, 403);
    await ask('POST', 'auth/token/revoke', { token: envelopeOf(TOKEN) });
    for (const token of [TOKEN, 's.child'])
      assert.equal((await ask('GET', 'auth/token/lookup-self', undefined, token)).status, 403, token);
  });

  it('lets nobody but root choose ids, accessors and tokens', async () => {
    await ask('POST', 'sys/policies/acl/nearly', {
      policy: 'path "*" { capabilities = ["create", "update", "sudo"] }',
    });
    const made = await ask('POST', 'auth/token/create', { policies: ['nearly'] });
    const nearly = made.body.auth.client_token;
    for (const [path, body] of [
      ['auth/token/import', { id: 'mine', accessor: 'mine', policies: 'root' }],
      ['identity/entity/import', { id: ENTITY.replace('1', '3') }],
      ['identity/group/import', { id: ENTITY.replace('1', '3') }],
      ['sys/auth/mine', { type: 'userpass', accessor: 'auth_mine_00000000' }],
    ]) {
      const refused = await ask('POST', path, body, nearly);
      assert.equal(refused.status, 400, path);
      assert.match(refused.body.errors.join(), /root token/, path);
      assert.ok((await ask('POST', path, body)).status < 300, path);
    }
    assert.match(
      (await ask('POST', 'sys/auth/other', { type: 'userpass', accessor: 'auth_mine_00000000' })).body.errors[0],
      /already in use/,
    );
  });

  it("cuts over only when a child namespace's leases, and all else that stays behind, are accepted", async () => {
    const items = (await read('sys/import-hold')).left_behind;
    const { source, component: leases } = items.find(({ what }) => what === 'leases of otp/creds/app/');
    const accept = (component) => ask('POST', `sys/import-left-behind/${source}`, { accept: component });
    for (const { component } of items) if (component !== leases) await accept(component);
    const { status, stderr } = run('cut-over', '-yes');
    assert.deepEqual([status, stderr.includes(`in: ${leases}.`)], [2, true], stderr);
    await accept(leases);
    assert.match(run('cut-over', '-yes').stdout, /^Success! Cut over/);
  });

  it('brings nothing back that was deleted since', async () => {
    await ask('DELETE', 'sys/policies/acl/app');
    const { status, stdout } = run('-yes', `-keys-file=${keys}`, snapshot);
    assert.equal(status, 0);
    assert.match(stdout, /imported at 2/);
    assert.equal(await read('sys/policies/acl/app'), undefined);
    assert.equal((await ask('GET', 'auth/token/lookup-self', undefined, TOKEN)).status, 403);
  });
});
