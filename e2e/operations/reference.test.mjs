/**
 * Beside a real OpenBao: it is filled and imported, and both then answer alike; its agent and ours write equal files.
 *
 *   COFFER_REFERENCE=/usr/bin/bao node --test e2e/operations/reference.test.mjs
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Cluster, cleanEnvironment, must, startDevServer } from '../harness/cluster.mjs';
import { coffer } from '../harness/program.mjs';

const { COFFER_REFERENCE: reference } = process.env;

const ENGINES = ['kv', 'transit', 'pki', 'ssh', 'totp', 'database', 'rabbitmq', 'ldap', 'kubernetes'];
const METHODS = ['userpass', 'approle', 'jwt', 'kubernetes', 'ldap', 'radius', 'cert', 'kerberos'];
const CIPHERS = ['aes128-gcm96', 'aes256-gcm96', 'chacha20-poly1305', 'xchacha20-poly1305', 'rsa-2048'];
const SIGNERS = ['ed25519', 'ecdsa-p256', 'ecdsa-p521', 'rsa-2048'];
const PLAIN = btoa('an old secret');
const SECRET = { text: 'a "b" <ü>\n', port: 5432, list: [1, 'two', null], deep: { is: true, part: 1.5 } };
const DATABASE = { plugin_name: 'postgresql-database-plugin', verify_connection: false, allowed_roles: 'app' };

/** What is written, and read back from both servers. */
const WRITTEN = {
  'sys/policies/acl/app': { policy: 'path "kv/*" { capabilities = ["read"] }' },
  'sys/policies/password/short': { policy: 'length = 8\nrule "charset" { charset = "abcdef" }' },
  'sys/quotas/rate-limit/kv': { path: 'kv/', rate: 500 },
  'kv/deep/app': SECRET,
  'versioned/data/app': { data: SECRET },
  'versioned/data/made': { data: { a: 'b' } },
  'versioned/metadata/app': { max_versions: 5, custom_metadata: { owner: 'ann' } },
  ...Object.fromEntries([...CIPHERS, ...SIGNERS].map((type) => [`transit/keys/${type}`, { type }])),
  'transit/keys/derived': { derived: true, convergent_encryption: true },
  'pki/roles/web': { allowed_domains: 'example.com', allow_subdomains: true, key_type: 'ec', ttl: '1h' },
  'pki/config/urls': { crl_distribution_points: 'http://example.com/crl' },
  'pki/config/crl': { expiry: '48h' },
  'ssh/config/ca': { key_type: 'ssh-ed25519' },
  'ssh/roles/people': { key_type: 'ca', allow_user_certificates: true, allowed_users: '*', ttl: '1h' },
  'ssh/roles/once': { key_type: 'otp', default_user: 'ann', cidr_list: '10.0.0.0/8' },
  'totp/keys/phone': { generate: true, issuer: 'a', account_name: 'b', digits: 8 },
  'database/config/shop': { ...DATABASE, connection_url: 'postgres://{{username}}@127.0.0.1:1/a', username: 'v' },
  'database/roles/app': { db_name: 'shop', creation_statements: 'CREATE ROLE "{{name}}"', default_ttl: '1h' },
  'rabbitmq/config/lease': { ttl: 600, max_ttl: 3600 },
  'rabbitmq/roles/app': { tags: 'management', vhosts: '{"/":{"configure":".*","write":"a","read":"b"}}' },
  'ldap/config': { url: 'ldap://127.0.0.1:1', binddn: 'cn=admin', bindpass: 'one', userdn: 'ou=people' },
  'ldap/role/app': {
    default_ttl: '1h',
    creation_ldif: 'dn: cn={{.Username}}\ncn: a',
    deletion_ldif: 'dn: cn={{.Username}}\nchangetype: delete',
  },
  'kubernetes/config': { kubernetes_host: 'https://127.0.0.1:1', disable_local_ca_jwt: true, service_account_jwt: 'a' },
  'kubernetes/roles/app': { allowed_kubernetes_namespaces: 'shop', service_account_name: 'app', token_max_ttl: '2h' },
  'auth/userpass/users/ann': { password: 'old password', token_policies: 'app', token_ttl: '2h' },
  'auth/approle/role/app': { token_policies: 'app', secret_id_num_uses: 5, token_bound_cidrs: '127.0.0.0/8' },
  'auth/jwt/role/ci': { role_type: 'jwt', user_claim: 'sub', bound_audiences: 'a', bound_claims: { ref: 'main' } },
  'auth/kubernetes/role/app': { bound_service_account_names: 'app', bound_service_account_namespaces: 'shop' },
  'auth/ldap/config': { url: 'ldap://127.0.0.1:1', userdn: 'ou=people', groupdn: 'ou=groups' },
  'auth/ldap/groups/staff': { policies: 'app' },
  'auth/radius/config': { host: '127.0.0.1', secret: 'shared' },
  'auth/radius/users/ann': { policies: 'app' },
  'auth/kerberos/config/ldap': { url: 'ldap://127.0.0.1:1', userdn: 'ou=people' },
  'auth/kerberos/groups/staff': { policies: 'app' },
  'auth/token/roles/jobs': { allowed_policies: 'app', orphan: true, token_period: '1h' },
  'identity/entity/name/bob': { policies: ['app'], metadata: { floor: '3' } },
  'identity/group/name/staff': { policies: ['app'] },
  'identity/oidc/key/jobs': { algorithm: 'ES256', allowed_client_ids: '*' },
  'identity/oidc/role/job': { key: 'jobs' },
};

/** Fields that differ after an import, as moving-in.md says: times of changes, and ids of authorities. */
const DIFFERING = [
  'sys/policies/acl/app modified',
  'ssh/config/ca issuer_id',
  'identity/entity/name/bob last_update_time',
  'identity/group/name/staff creation_time',
  'identity/group/name/staff last_update_time',
  'pki/cert/SERIAL issuer_id',
];

const TEMPLATES = {
  fields:
    '{{ with secret "versioned/app" }}{{ range $key, $value := .Data.data }}{{ $key }}={{ $value }};{{ end }}{{ end }}',
  forms:
    '{{ with secret "kv/deep/app" }}{{ toJSON .Data }}{{ toJSONPretty .Data }}{{ toYAML .Data }}{{ .Data.none }}{{ end }}',
  texts:
    '{{ with secret "kv/deep/app" }}{{ .Data.text | base64Encode }} {{ printf "%q %v" .Data.text .LeaseDuration }}{{ end }}',
  names: '{{ range secrets "transit/keys" }}{{ . | toUpper }},{{ end }}{{ secrets "versioned/" | join "+" }}',
  stored: '{{ with secret "versioned/made" "a=b" }}{{ .Data.destroyed }} {{ .Auth }} {{ .WrapInfo }}{{ end }}',
  written: '{{ with secret "transit/hmac/ed25519" "input=YQ==" }}{{ .Data.hmac }}{{ end }}',
};

describe('beside OpenBao', { skip: reference === undefined && 'COFFER_REFERENCE names its program' }, () => {
  let cluster;
  let old;
  let ours;
  const held = { ciphertexts: {}, signatures: {} };
  const at = (name) => join(cluster.folder, name);
  const write = async (path, body = {}, server = old) => (await must(server, 'POST', path, body))?.data;

  function run(program, server, ...args) {
    const env = { ...cleanEnvironment(), HOME: cluster.folder, VAULT_ADDR: server.url, VAULT_TOKEN: server.token };
    const { status, stdout, stderr } = spawnSync(program, args, { encoding: 'utf8', env, timeout: 200_000 });
    assert.equal(status, 0, stdout + stderr);
  }

  async function fill() {
    for (const type of ENGINES) await write(`sys/mounts/${type}`, { type });
    await write('sys/mounts/versioned', { type: 'kv-v2' });
    for (const type of METHODS) await write(`sys/auth/${type}`, { type });
    const { certificate } = await write('pki/root/generate/internal', { common_name: 'root', key_type: 'ec' });
    for (const [path, body] of Object.entries(WRITTEN)) await write(path, body);
    await write('auth/cert/certs/people', { certificate, token_policies: 'app' });
    for (const type of CIPHERS) held.ciphertexts[type] = await write(`transit/encrypt/${type}`, { plaintext: PLAIN });
    for (const type of SIGNERS) held.signatures[type] = await write(`transit/sign/${type}`, { input: PLAIN });
    held.serial = (await write('pki/issue/web', { common_name: 'a.example.com' })).serial_number;
    await write('pki/revoke', { serial_number: held.serial });
    held.auth = (await must(old, 'POST', 'auth/userpass/login/ann', { password: 'old password' })).auth;
    const { role_id } = (await must(old, 'GET', 'auth/approle/role/app/role-id')).data;
    held.appRole = { role_id, secret_id: (await write('auth/approle/role/app/secret-id')).secret_id };
  }

  before(async () => {
    cluster = await Cluster.start({ nodes: 1, command: [reference, 'server'] });
    old = { url: cluster.nodes[0].url, token: cluster.token };
    await fill();
    run(reference, old, 'operator', 'raft', 'snapshot', 'save', at('old.snap'));
    writeFileSync(at('keys'), cluster.keys.join('\n'));
    ours = await startDevServer();
    run(coffer, ours, 'operator', 'import', '-yes', `-keys-file=${at('keys')}`, at('old.snap'));
  });
  after(async () => {
    await ours?.stop();
    await cluster?.stop();
  });

  it('shows after the import every field that the other shows', async () => {
    const differing = {};
    for (const path of [...Object.keys(WRITTEN), 'auth/cert/certs/people', `pki/cert/${held.serial}`]) {
      const query = path.startsWith('sys/policies/acl/') ? '?detailed=true' : '';
      const [theirs, own] = await Promise.all([must(old, 'GET', path), must(ours, 'GET', path + query)]);
      for (const [name, value] of Object.entries(theirs.data)) {
        const both = [value, own.data[name]].map(canonical);
        if (both[0] !== both[1]) differing[`${path.replace(held.serial, 'SERIAL')} ${name}`] = both;
      }
    }
    assert.deepEqual(Object.keys(differing), DIFFERING, JSON.stringify(differing, null, 1));
  });

  it('takes the ciphertexts, signatures, passwords and tokens that clients hold', async () => {
    for (const [type, { ciphertext }] of Object.entries(held.ciphertexts))
      assert.equal((await write(`transit/decrypt/${type}`, { ciphertext }, ours)).plaintext, PLAIN, type);
    for (const [type, { signature }] of Object.entries(held.signatures))
      assert.equal((await write(`transit/verify/${type}`, { input: PLAIN, signature }, ours)).valid, true, type);
    const derive = (server) => write('transit/encrypt/derived', { plaintext: PLAIN, context: PLAIN }, server);
    assert.deepEqual(await derive(ours), await derive(old));
    const { auth } = await must(ours, 'POST', 'auth/userpass/login/ann', { password: 'old password' });
    assert.equal(auth.entity_id, held.auth.entity_id);
    await must(ours, 'POST', 'auth/approle/login', held.appRole);
    const holder = { url: ours.url, token: held.auth.client_token };
    assert.deepEqual((await must(holder, 'GET', 'kv/deep/app')).data, SECRET);
    await must(holder, 'POST', 'auth/token/renew-self', {});
  });

  it('has an agent that writes the same files', () => {
    writeFileSync(at('token'), ours.token);
    const [theirs, own] = [reference, coffer].map((program, number) => {
      const fileOf = (name) => at(`agent-${number}/${name}`);
      const templates = Object.entries(TEMPLATES).map(
        ([name, text]) =>
          `template { contents = ${JSON.stringify(text)} destination = "${fileOf(name)}" error_on_missing_key = false }`,
      );
      const method = `auto_auth { method "token_file" { config = { token_file_path = "${at('token')}" } } }`;
      writeFileSync(at('agent.hcl'), [method, ...templates].join('\n'));
      run(program, ours, 'agent', `-config=${at('agent.hcl')}`, '-exit-after-auth');
      return Object.keys(TEMPLATES).map((name) => [readFileSync(fileOf(name), 'utf8'), statSync(fileOf(name)).mode]);
    });
    assert.deepEqual(own, theirs);
  });
});

/** Members in the order of their names, times to the second, and what is empty as `null`, as Go often has it. */
function canonical(whole) {
  return JSON.stringify(whole, (_, value) => {
    if (typeof value === 'string' && /^\d{4}-\d\d-\d\dT/.test(value)) return Math.floor(Date.parse(value) / 1000);
    if (typeof value !== 'object' || value === null) return value;
    if (Object.keys(value).length === 0) return null;
    return Array.isArray(value) ? value : Object.fromEntries(Object.entries(value).sort());
  });
}
