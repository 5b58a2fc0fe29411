/** Fills each secrets engine of a Vault through its API. Each function returns what clients hold afterwards. */
import { X509Certificate, randomBytes } from 'node:crypto';
import { CreateUserCommand } from '@aws-sdk/client-iam';
import { SLAPD_ADMIN } from '../../../libs/testing/dist/databases/index.js';
import { eventually } from '../../harness/program.mjs';
import { AcmeClient, PUBLIC_URL } from './acme-client.mjs';
import { AWS_KEY, BASE, CONSUL_TOKEN, RABBITMQ_ADMIN } from './services.mjs';

export const HELLO = 'aGVsbG8=';
const POLICY = '{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:GetObject","Resource":"*"}]}';
export const largeText = (length) => randomBytes((length * 3) / 4).toString('base64');

async function kv({ mount, write, read }) {
  await mount('kv1', 'generic');
  await mount('kv2', 'kv', { options: { version: '2' } });
  const versions = Array.from({ length: 6 }, () => largeText(800_000));
  const large = largeText(1_040_000);
  await write('kv1/large', { value: large });
  await eventually('KV version 2', () => read('kv2/config'));
  for (const value of versions) await write('kv2/data/large', { data: { value } });
  await write('kv2/delete/large', { versions: [2] });
  await write('kv2/destroy/large', { versions: [3] });
  for (const name of ['changed', 'deleted', 'recreated']) await write(`kv2/data/${name}`, { data: { n: 1 } });
  await write('kv1/deleted', { n: 1 });
  await write('kv2/metadata/empty', { max_versions: 3 });
  await mount('upgraded', 'generic');
  await write('upgraded/a', { n: 1 });
  await write('sys/mounts/upgraded/tune', { options: { version: '2' } });
  await eventually('the upgrade to KV version 2', () => read('upgraded/data/a'));
  return { versions, large };
}

async function transit({ mount, write, read }) {
  await mount('transit');
  await write('transit/keys/old', { auto_rotate_period: '720h' });
  const { ciphertext } = (await write('transit/encrypt/old', { plaintext: HELLO })).data;
  for (let count = 0; count < 150; count++) await write('transit/keys/old/rotate');
  await write('transit/keys/old/config', { min_decryption_version: 100 });
  await write('transit/keys/deleted');
  await write('transit/config/keys', { disable_upsert: true });
  await write('transit/cache-config', { size: 500 });
  await read('transit/wrapping_key');
  return { ciphertext };
}

async function pki(vault) {
  const { mount, write, read } = vault;
  await mount('pki', 'pki', { config: { max_lease_ttl: '87600h' } });
  const root = async (name, more) =>
    (await write('pki/root/generate/internal', { common_name: name, issuer_name: name, ttl: '9000h', ...more })).data;
  const first = await root('first', { key_type: 'rsa', key_name: 'first-key' });
  for (const name of ['retired', 'blue', 'green']) await root(name, { key_type: 'ec', key_name: `${name}-key` });
  const main = await root('main', { key_type: 'ec', key_name: 'main-key' });
  const { csr } = (await write('pki/intermediate/generate/internal', { common_name: 'sub', key_type: 'ec' })).data;
  const { certificate } = (await write('pki/issuer/main/sign-intermediate', { csr, ttl: '100h' })).data;
  const [sub] = (await write('pki/intermediate/set-signed', { certificate })).data.imported_issuers;
  await write(`pki/issuer/${sub}`, { issuer_name: 'sub', manual_chain: 'self,main' });
  await write('pki/issuer/sub/revoke');
  await write('pki/keys/generate/internal', { key_name: 'spare', key_type: 'ed25519' });
  await write('pki/config/keys', { default: 'spare' });
  await write('pki/config/issuers', { default: 'main', default_follows_latest_issuer: true });
  await write('pki/config/cluster', { path: `${PUBLIC_URL}pki`, aia_path: `${PUBLIC_URL}pki` });
  await write('pki/issuer/first', {
    issuer_name: 'first',
    leaf_not_after_behavior: 'truncate',
    usage: 'read-only,crl-signing',
    revocation_signature_algorithm: 'SHA384WithRSAPSS',
    ocsp_servers: '{{cluster_path}}/ocsp',
    enable_aia_url_templating: true,
  });
  await write('pki/config/urls', {
    enable_templating: true,
    crl_distribution_points: '{{cluster_aia_path}}/issuer/{{issuer_id}}/crl/der',
    delta_crl_distribution_points: '{{cluster_aia_path}}/issuer/{{issuer_id}}/crl/delta/der',
  });
  await write('pki/config/crl', { ocsp_expiry: '3h', auto_rebuild: true, enable_delta: true });
  await write('pki/config/auto-tidy', {
    ...{ enabled: true, tidy_cert_store: true, tidy_revoked_certs: true, tidy_acme: true, tidy_expired_issuers: true },
    ...{ interval_duration: '5h', safety_buffer: '100h', pause_duration: '2s', acme_account_safety_buffer: '800h' },
    ...{ tidy_revoked_cert_issuer_associations: true, maintain_stored_certificate_counts: true },
  });
  const role = { allowed_domains: 'example.com', allow_subdomains: true, key_type: 'ec', max_ttl: '72h' };
  await write('pki/roles/web', { ...role, issuer_ref: main.issuer_id, ou: 'shop', ext_key_usage: 'CodeSigning' });
  await write('pki/roles/leased', { ...role, generate_lease: true, policy_identifiers: '1.2.3.4' });
  await write('pki/roles/unstored', { ...role, no_store: true });
  const issue = (name) => write(`pki/issue/${name}`, { common_name: 'a.example.com' });
  const [good, revoked, revokedLater, leased, unstored] = await Promise.all(
    ['web', 'web', 'web', 'leased', 'unstored'].map(issue),
  );
  await write('pki/revoke', { serial_number: revoked.data.serial_number });
  await write('pki/revoke', { certificate: unstored.data.certificate });
  for (let count = 0; count < 8; count++) await read('pki/crl/rotate');
  await read('pki/crl/rotate-delta');
  return { first, main, sub, good, revoked, revokedLater, leased, unstored, acme: await acme(vault) };
}

async function acme(vault) {
  const { write } = vault;
  await write('sys/mounts/pki/tune', { allowed_response_headers: ['Replay-Nonce', 'Link', 'Location'] });
  await write('pki/config/acme', {
    ...{ enabled: true, eab_policy: 'always-required', max_ttl: '48h', allowed_issuers: 'main' },
    challenge_permitted_ip_ranges: '127.0.0.1/32',
    challenge_excluded_ip_ranges: '192.0.2.0/24',
  });
  const eab = async (directory) => (await write(`${directory}new-eab`)).data;
  const [client, deactivated] = ['pki/acme/', 'pki/roles/web/acme/'].map((directory) => new AcmeClient(directory));
  await client.register(vault, await eab(client.directory));
  await deactivated.register(vault, await eab(deactivated.directory));
  const certificate = new X509Certificate(await client.certificate(vault));
  // The account is deactivated, and the EAB key used, after the first import.
  return { client, deactivated, certificate, used: await eab(client.directory), unused: await eab(client.directory) };
}

async function ssh({ mount, write }) {
  await mount('ssh');
  await write('ssh/config/ca', { key_type: 'ssh-ed25519' });
  await write('ssh/roles/people', {
    ...{ key_type: 'ca', allow_user_certificates: true, allowed_users: '*', ttl: '1h', max_ttl: '2h' },
    ...{ default_extensions: { 'permit-pty': '' }, allowed_user_key_lengths: { rsa: [3072, 4096], ed25519: 0 } },
  });
  await write('ssh/roles/once', { key_type: 'otp', default_user: 'ann', cidr_list: '10.0.0.0/8', port: 2222 });
  await write('ssh/config/zeroaddress', { roles: 'once' });
  const otp = () => write('ssh/creds/once', { ip: '10.1.2.3' });
  const [unused, usedBefore, revocable, used] = [await otp(), await otp(), await otp(), await otp()];
  await write('ssh/verify', { otp: usedBefore.data.key });
  return { unused, usedBefore, revocable, used };
}

async function database({ mount, write, read }, { postgresql }) {
  postgresql.run("CREATE ROLE steward SUPERUSER LOGIN PASSWORD 'steward-pw'; CREATE ROLE batch LOGIN");
  await mount('database');
  await write('database/config/shop', {
    plugin_name: 'postgresql-database-plugin',
    connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${postgresql.port}/postgres?sslmode=disable`,
    ...{ username: 'steward', password: 'steward-pw', allowed_roles: '*', max_open_connections: 3 },
  });
  await write('database/roles/app', {
    db_name: 'shop',
    creation_statements: `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'`,
    default_ttl: '1h',
  });
  await write('database/static-roles/batch', { db_name: 'shop', username: 'batch', rotation_period: '24h' });
  await write('database/config/documents', {
    plugin_name: 'hana-database-plugin',
    ...{ connection_url: 'hdb://127.0.0.1:1', allowed_roles: '*', verify_connection: false },
  });
  await write('database/roles/reader', { db_name: 'documents', creation_statements: 'CREATE USER {{name}}' });
  const creds = () => read('database/creds/app');
  return { lease: await creds(), renewed: await creds(), revoked: await creds() };
}

async function ldap({ mount, write, read, request }, { slapd }) {
  await mount('ldap', 'openldap');
  await mount('empty', 'ldap');
  await write('ldap/config', {
    ...{ url: `ldap://127.0.0.1:${slapd.port}`, binddn: SLAPD_ADMIN.dn, bindpass: SLAPD_ADMIN.password },
    ...{ userdn: BASE, userattr: 'cn', request_timeout: '40s' },
  });
  const dn = `dn: cn={{.Username | lowercase}},${BASE}`;
  await write('ldap/role/app', {
    creation_ldif: `${dn}\nobjectClass: person\ncn: {{.Username | lowercase}}\nsn: app\nuserPassword: {{.Password}}\n`,
    deletion_ldif: `${dn}\nchangetype: delete\n`,
    default_ttl: '1h',
  });
  await write('ldap/static-role/printer', { username: 'printer', rotation_period: '24h' });
  await write('ldap/library/helpdesk', { service_account_names: 'support,night' });
  await write('sys/policies/acl/helpdesk', { policy: 'path "ldap/library/helpdesk/*" { capabilities = ["update"] }' });
  const checkOut = async () => {
    const token = (await write('auth/token/create', { policies: 'helpdesk' })).auth.client_token;
    return { token, lease: (await request('POST', 'ldap/library/helpdesk/check-out', {}, token)).body };
  };
  return { lease: await read('ldap/creds/app'), checkOut, checkOuts: [await checkOut(), await checkOut()] };
}

async function aws({ mount, write, read }, { moto, iam }) {
  await mount('aws');
  await write('aws/config/root', {
    ...{ access_key: AWS_KEY.accessKeyId, secret_key: AWS_KEY.secretAccessKey, region: 'us-east-1', max_retries: 2 },
    ...{ iam_endpoint: moto.url, sts_endpoint: moto.url, sts_region: 'us-east-1' },
  });
  await write('aws/config/lease', { lease: '1h', lease_max: '5h' });
  await write('aws/roles/user', {
    ...{ credential_type: 'iam_user', policy_document: POLICY, user_path: '/apps/', iam_tags: { team: 'shop' } },
    permissions_boundary_arn: 'arn:aws:iam::aws:policy/ReadOnlyAccess',
  });
  await write('aws/roles/deploy', {
    ...{ credential_type: 'assumed_role', role_arns: 'arn:aws:iam::123456789012:role/deploy', external_id: 'shop' },
    ...{ default_sts_ttl: '20m', max_sts_ttl: '1h', session_tags: { team: 'shop' } },
  });
  await iam.send(new CreateUserCommand({ UserName: 'mailer' }));
  await write('aws/static-roles/mailer', { username: 'mailer', rotation_period: '24h' });
  return { lease: await read('aws/creds/user'), session: await write('aws/sts/deploy') };
}

async function consul({ mount, write, read }, services) {
  await mount('consul');
  await write('consul/config/access', { address: new URL(services.consul.url).host, token: CONSUL_TOKEN });
  await write('consul/roles/web', { consul_policies: 'global-management', ttl: '1h', max_ttl: '5h' });
  await write('consul/roles/mesh', {
    ...{ service_identities: ['web:dc1,dc2', 'api'], node_identities: 'web-1:dc1', local: true },
    ...{ consul_roles: 'ops', consul_namespace: 'shop', partition: 'eu' },
  });
  return { lease: await read('consul/creds/web') };
}

async function kubernetes({ mount, write }, { kubernetes: cluster }) {
  await cluster.ask('POST', '/api/v1/namespaces', { body: { metadata: { name: 'shop' } } });
  await cluster.ask('POST', '/api/v1/namespaces/shop/serviceaccounts', { body: { metadata: { name: 'viewer' } } });
  await mount('kubernetes');
  await write('kubernetes/config', {
    ...{ kubernetes_host: cluster.url, kubernetes_ca_cert: cluster.caPem },
    ...{ service_account_jwt: cluster.adminToken, disable_local_ca_jwt: true },
  });
  const role = { allowed_kubernetes_namespaces: 'shop', token_default_ttl: '1h' };
  const rules = '{"rules":[{"apiGroups":[""],"resources":["pods"],"verbs":["list"]}]}';
  await write('kubernetes/roles/own', { ...role, generated_role_rules: rules, extra_labels: { team: 'shop' } });
  await write('kubernetes/roles/wide', {
    ...role,
    allowed_kubernetes_namespaces: '*',
    generated_role_rules: rules,
    kubernetes_role_type: 'ClusterRole',
  });
  await write('kubernetes/roles/viewer', { ...role, service_account_name: 'viewer' });
  const creds = (name, more) => write(`kubernetes/creds/${name}`, { kubernetes_namespace: 'shop', ...more });
  return { leases: [await creds('own'), await creds('wide', { cluster_role_binding: true }), await creds('viewer')] };
}

async function rabbitmq({ mount, write, read }, services) {
  await mount('rabbitmq');
  await write('rabbitmq/config/connection', {
    connection_uri: services.rabbitmq.url,
    ...RABBITMQ_ADMIN,
  });
  await write('rabbitmq/config/lease', { ttl: '1h', max_ttl: '5h' });
  await write('rabbitmq/roles/app', { tags: 'management', vhosts: '{"/":{"configure":"","write":".*","read":".*"}}' });
  return { lease: await read('rabbitmq/creds/app') };
}

async function totp({ mount, write }) {
  await mount('totp');
  await write('totp/keys/site', { generate: true, issuer: 'shop', account_name: 'ann', algorithm: 'SHA256' });
}

export const FILLS = { kv, transit, pki, ssh, database, ldap, aws, consul, kubernetes, rabbitmq, totp };
