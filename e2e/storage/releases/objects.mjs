/** An object of every type. A release stores those that it has, and its responses are kept. */
import { execFileSync } from 'node:child_process';
import { CENTURY } from './kinds.mjs';

const REQUEST = 'req -x509 -newkey ed25519 -nodes -keyout /dev/null -subj /CN=test -days 36500';
const certificate = execFileSync('openssl', REQUEST.split(' '), { encoding: 'utf8', stdio: 'pipe' });
const publicKey = execFileSync('openssl', ['x509', '-pubkey', '-noout'], { input: certificate, encoding: 'utf8' });
const token = { token_policies: ['app'], token_ttl: 600, token_bound_cidrs: ['127.0.0.1'] };
const LDAP = { url: 'ldap://127.0.0.1:1', binddn: 'cn=admin', bindpass: 'secret' };

/** By mount: what is written, and then read back. */
const OBJECTS = {
  sys: {
    'policies/acl/app': { policy: 'path "kv-v2/*" { capabilities = ["read"] }' },
    'quotas/rate-limit/q': { rate: 100_000 },
    'quotas/lease-count/q': { max_leases: 1000 },
  },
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

/** @param {import('./kinds.mjs').Cluster} cluster @param {string} path @returns whether the release has the type */
async function mount(cluster, path) {
  if (['sys', 'identity', 'auth/token'].includes(path)) return true;
  const body = { type: path.replace('auth/', ''), config: { max_lease_ttl: CENTURY } };
  const route = path.startsWith('auth/') ? `sys/${path}` : `sys/mounts/${path}`;
  const { status } = await cluster.request(cluster.nodes[0], 'POST', route, { body });
  return status < 300;
}

/** @param {import('./kinds.mjs').Cluster} cluster @returns {Promise<string[]>} the paths that the release accepted */
export async function storeObjects(cluster) {
  const paths = [];
  for (const [mountPath, objects] of Object.entries(OBJECTS)) {
    if (!(await mount(cluster, mountPath))) continue;
    for (const [name, body] of Object.entries(objects)) {
      const path = `${mountPath}/${name}`;
      const response = await cluster.request(cluster.nodes[0], 'POST', path, { body });
      if (response.status < 300) paths.push(path);
      else console.log(`left out ${path}: ${response.body.errors}`);
    }
  }
  return paths;
}
