/**
 * `write.mjs PROGRAM SHORT-COMMIT` has the program of a release store objects of every type that it has, and keeps its
 * snapshot and its responses in testdata/ for releases.test.mjs. e2e/releases/write.mjs runs it.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from '../../harness/cluster.mjs';
import { save } from '../../harness/snapshots.mjs';
import { releaseOf } from '../../releases/releases.mjs';
import { CENTURY } from './format-6.mjs';
import { recordsOf } from './records.mjs';

const [program, id] = process.argv.slice(2);
const REQUEST = 'req -x509 -newkey ed25519 -nodes -keyout /dev/null -subj /CN=test -days 36500';
const certificate = execFileSync('openssl', REQUEST.split(' '), { encoding: 'utf8', stdio: 'pipe' });
const publicKey = execFileSync('openssl', ['x509', '-pubkey', '-noout'], { input: certificate, encoding: 'utf8' });
const token = { token_policies: ['app'], token_ttl: 600, token_bound_cidrs: ['127.0.0.1'] };
const LDAP = { url: 'ldap://127.0.0.1:1', binddn: 'cn=admin', bindpass: 'secret' };

/** By mount: what is written, and then read back. */
const OBJECTS = {
  sys: { 'policies/acl/app': { policy: 'path "kv-v2/*" { capabilities = ["read"] }' } },
  identity: { 'entity/name/ann': { policies: ['app'], metadata: { a: 'b' } }, 'group/name/ops': { policies: ['app'] } },
  'auth/token': { 'roles/r': { allowed_policies: ['app'], orphan: true } },
  'auth/userpass': { 'users/ann': { password: 'secret', ...token } },
  'auth/approle': { 'role/r': { role_id: 'role-id', bind_secret_id: false, ...token } },
  'auth/cert': { 'certs/r': { certificate, allowed_common_names: ['a'], ...token } },
  'auth/jwt': {
    config: { jwt_validation_pubkeys: [publicKey] },
    'role/r': { role_type: 'jwt', user_claim: 'sub', bound_subject: 's', ...token },
  },
  'auth/kubernetes': {
    config: { kubernetes_host: 'https://127.0.0.1:1', kubernetes_ca_cert: certificate },
    'role/r': { bound_service_account_names: ['a'], bound_service_account_namespaces: ['b'], ...token },
  },
  'auth/ldap': { config: { ...LDAP, ...token }, 'groups/ops': { policies: ['app'] } },
  'auth/radius': { config: { host: '127.0.0.1', secret: 'secret', ...token } },
  'auth/okta': { config: { org_name: 'example', ...token } },
  'auth/github': { config: { organization: 'o', organization_id: 5, ...token }, 'map/teams/ops': { value: 'app' } },
  'auth/aws': { 'role/r': { auth_type: 'ec2', bound_ami_id: ['ami-1'], ...token } },
  kv: { a: { value: 'one' } },
  'kv-v2': { 'data/a': { data: { value: 'one' } }, 'metadata/a': { custom_metadata: { a: 'b' } } },
  transit: { 'keys/k': {} },
  totp: { 'keys/k': { key: 'JBSWY3DPEHPK3PXP', issuer: 'i', account_name: 'a' } },
  pki: { 'roles/r': { allow_any_name: true, key_type: 'ec', ttl: 600 }, 'config/crl': { expiry: '48h' } },
  ssh: { 'config/ca': { key_type: 'ed25519' }, 'roles/r': { key_type: 'ca', allow_user_certificates: true } },
  aws: { 'roles/r': { credential_type: 'iam_user', policy_arns: ['arn:aws:iam::aws:policy/X'] } },
  database: { 'roles/r': { db_name: 'd', creation_statements: ['SELECT 1'] } },
  ldap: { config: LDAP },
  kubernetes: { 'roles/r': { allowed_kubernetes_namespaces: ['a'], service_account_name: 's' } },
  consul: { 'roles/r': { consul_policies: ['a'] } },
  rabbitmq: { 'roles/r': { tags: 'a' } },
};

const cluster = await Cluster.start({
  nodes: 1,
  command: [program, 'server'],
  settings: `max_lease_ttl = "${CENTURY}"\n`,
});
const [node] = cluster.nodes;

/** @returns whether the release has the type */
async function mount(path) {
  if (['sys', 'identity', 'auth/token'].includes(path)) return true;
  const body = { type: path.replace('auth/', ''), config: { max_lease_ttl: CENTURY } };
  const { status } = await cluster.request(node, 'POST', `sys/${path.startsWith('auth/') ? '' : 'mounts/'}${path}`, {
    body,
  });
  return status < 300;
}

try {
  const paths = [];
  for (const [at, objects] of Object.entries(OBJECTS)) {
    if (!(await mount(at))) continue;
    for (const [path, body] of Object.entries(objects)) {
      const { status, body: response } = await cluster.request(node, 'POST', `${at}/${path}`, { body });
      if (status < 300) paths.push(`${at}/${path}`);
      else console.log(`left out ${at}/${path}: ${response.errors}`);
    }
  }
  if (paths.includes('pki/roles/r'))
    await cluster.must('POST', 'pki/root/generate/internal', { common_name: 'ca', key_type: 'ec', ttl: CENTURY });
  const encrypted = paths.includes('transit/keys/k')
    ? await cluster.must('POST', 'transit/encrypt/k', { plaintext: btoa('one') })
    : undefined;
  const records = {};
  for (const [name, { store }] of Object.entries(recordsOf(releaseOf(id)))) records[name] = await store(cluster);
  const reads = {};
  for (const path of paths) reads[path] = (await cluster.must('GET', path)).data;
  const kept = { keys: cluster.keys, token: cluster.token, ciphertext: encrypted?.data.ciphertext, reads, records };
  const folder = join(import.meta.dirname, 'testdata');
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, `${id}.snap`), await save(cluster, node));
  writeFileSync(join(folder, `${id}.json`), `${JSON.stringify(kept, null, 1)}\n`);
} finally {
  await cluster.stop();
}
