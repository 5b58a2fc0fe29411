/** Fills a Vault with every auth method, live tokens, identity and system settings. */
import { spawnSync } from 'node:child_process';
import { generateKeyPairSync, sign } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { certify, revocationList } from '../../../libs/testing/dist/certificates/index.js';
import { call, must } from '../../harness/cluster.mjs';
import { ACCOUNT, INSTANCE, USER_ARN, postAs, signedJwt } from './servers.mjs';

const TYPES = ['userpass', 'approle', 'jwt', 'kubernetes', 'ldap', 'radius', 'github', 'okta', 'aws', 'cert'];
/** These report the group `staff`. */
export const WITH_GROUPS = ['jwt', 'ldap', 'github', 'okta'];
const TOKENS = { token_policies: ['app'], token_ttl: '2h', token_max_ttl: '9h', token_bound_cidrs: ['127.0.0.0/8'] };
const PASSWORD = { password: 'secret' };

const base64 = (value) => Buffer.from(value).toString('base64');
const grant = (path, capability = 'read') => `path "${path}" { capabilities = ["${capability}"] }\n`;

/** @returns the path and body of each login */
async function fillMethods(put, read, { ca, webPort, ldapPort, radiusPort }) {
  const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const pem = publicKey.export({ type: 'spki', format: 'pem' });
  const web = `https://127.0.0.1:${webPort}`;
  await put('auth/userpass/users/ann', { ...PASSWORD, ...TOKENS });
  await put('auth/approle/role/web', { ...TOKENS, token_period: '2h' });
  await put('auth/jwt/config', { jwt_validation_pubkeys: [pem], bound_issuer: 'ci' });
  const claims = { user_claim: 'sub', groups_claim: 'groups', claim_mappings: { team: 'team' } };
  const bounds = { bound_audiences: 'vault', bound_subject: 'job', bound_claims: { team: ['sh*'] } };
  await put('auth/jwt/role/ci', { role_type: 'jwt', bound_claims_type: 'glob', ...claims, ...bounds, ...TOKENS });
  await put('auth/kubernetes/config', { kubernetes_host: web, kubernetes_ca_cert: ca.certPem, pem_keys: [pem] });
  const accounts = { bound_service_account_names: 'web', bound_service_account_namespaces: 'shop', audience: 'vault' };
  await put('auth/kubernetes/role/web', { ...accounts, ...TOKENS });
  const base = 'dc=example,dc=com';
  await put('auth/ldap/config', { url: `ldap://127.0.0.1:${ldapPort}`, userdn: base, groupdn: base, ...TOKENS });
  await put('auth/radius/config', { host: '127.0.0.1', port: radiusPort, secret: 'shared', ...TOKENS });
  await put('auth/github/config', { organization: 'acme', base_url: `${web}/`, ...TOKENS });
  await put('auth/okta/config', { org_name: '127', base_url: '0.0.1', api_token: 'okta', ...TOKENS });
  for (const path of ['ldap/groups/staff', 'radius/users/ann', 'okta/groups/staff'])
    await put(`auth/${path}`, { policies: 'mapped' });
  await put('auth/okta/users/ann', { policies: 'own', groups: 'local' });
  await put('auth/github/map/teams/staff', { value: 'mapped' });
  await put('auth/github/map/users/ann', { value: 'own' });
  const { role_id } = await read('auth/approle/role/web/role-id');
  const { secret_id } = (await put('auth/approle/role/web/secret-id')).data;
  const account = { namespace: 'shop', serviceaccount: { name: 'web', uid: 'u2' } };
  const pod = signedJwt(privateKey, {
    aud: ['vault'],
    sub: 'system:serviceaccount:shop:web',
    'kubernetes.io': account,
  });
  const job = signedJwt(privateKey, { iss: 'ci', sub: 'job', aud: 'vault', groups: ['staff'], team: 'shop' });
  return {
    ...Object.fromEntries(
      ['userpass', 'ldap', 'radius', 'okta'].map((type) => [type, [`${type}/login/ann`, PASSWORD]]),
    ),
    approle: ['approle/login', { role_id, secret_id }],
    jwt: ['jwt/login', { role: 'ci', jwt: job }],
    kubernetes: ['kubernetes/login', { role: 'web', jwt: pod }],
    github: ['github/login', { token: 'personal' }],
  };
}

async function fillAws(put, { folder, aws, plainPort }) {
  const web = `http://127.0.0.1:${plainPort}`;
  const endpoints = { endpoint: web, iam_endpoint: web, sts_endpoint: web, sts_region: 'us-east-1' };
  await put('auth/aws/config/client', {
    access_key: 'a',
    secret_key: 's',
    iam_server_id_header_value: 'v',
    ...endpoints,
  });
  await put('auth/aws/config/identity', { iam_metadata: 'canonical_arn,account_id', ec2_alias: 'instance_id' });
  await put('auth/aws/config/sts/210987654321', { sts_role: 'arn:aws:iam::210987654321:role/a', external_id: 'x' });
  await put('auth/aws/config/tidy/identity-accesslist', { safety_buffer: '5h', disable_periodic_tidy: true });
  await put('auth/aws/config/tidy/roletag-denylist', { safety_buffer: '6h' });
  const [keyFile, certFile] = ['aws-key.pem', 'aws.pem'].map((name) => join(folder, name));
  const request = ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-subj', '/CN=AWS'];
  spawnSync('openssl', [...request, '-keyout', keyFile, '-out', certFile]);
  await put('auth/aws/config/certificate/own', { aws_public_cert: readFileSync(certFile, 'utf8'), type: 'identity' });
  await put('auth/aws/role/user', { auth_type: 'iam', bound_iam_principal_arn: USER_ARN, ...TOKENS });
  await put('auth/aws/role/host', { auth_type: 'ec2', bound_ami_id: 'ami-1', role_tag: 'role', ...TOKENS });
  const newTag = async () => (await put('auth/aws/role/host/tag', { max_ttl: '8h' })).data.tag_value;
  aws.roleTag = await newTag();
  aws.deniedTag = await newTag();
  await put(`auth/aws/roletag-denylist/${base64(aws.deniedTag)}`);
  const place = { instanceId: INSTANCE, accountId: ACCOUNT, region: 'us-east-1', imageId: 'ami-1' };
  const document = JSON.stringify({ ...place, pendingTime: '2024-01-01T00:00:00Z' });
  const signature = base64(sign('sha256', Buffer.from(document), readFileSync(keyFile)));
  const authorization =
    'AWS4-HMAC-SHA256 Credential=a/20240101/us-east-1/sts/aws4_request, SignedHeaders=host;x-vault-aws-iam-server-id, Signature=0';
  const signed = {
    iam_http_request_method: 'POST',
    iam_request_url: base64('https://sts.amazonaws.com/'),
    iam_request_body: base64('Action=GetCallerIdentity&Version=2011-06-15'),
    iam_request_headers: base64(JSON.stringify({ Authorization: [authorization], 'X-Vault-AWS-IAM-Server-ID': ['v'] })),
  };
  return {
    'aws iam': ['aws/login', { role: 'user', ...signed }],
    'aws ec2': ['aws/login', { role: 'host', identity: base64(document), signature, nonce: 'first' }],
  };
}

async function fillCert(put, { ca }) {
  const client = () => certify('CN=web', { issuer: ca, usages: ['1.3.6.1.5.5.7.3.2'] });
  const clients = { valid: await client(), other: await client(), revoked: await client() };
  await put('auth/cert/config', { enable_identity_alias_metadata: true, ocsp_cache_size: 50 });
  await put('auth/cert/certs/web', { certificate: ca.certPem, allowed_common_names: 'web', ...TOKENS });
  await put('auth/cert/crls/ca', { crl: await revocationList(ca, [clients.revoked]) });
  return clients;
}

async function fillSystem(put, { folder }) {
  await put('sys/auth/token/tune', { max_lease_ttl: '2000h', default_lease_ttl: '3h', description: 'ours' });
  await put('sys/mounts/identity/tune', { audit_non_hmac_request_keys: ['name'] });
  const lockout = { lockout_threshold: '7', lockout_duration: '20m', lockout_counter_reset_duration: '30m' };
  await put('sys/auth/userpass/tune', { listing_visibility: 'unauth', user_lockout_config: lockout });
  await put('sys/config/cors', { allowed_origins: ['https://app.example'], allowed_headers: ['X-Own'] });
  await put('sys/config/auditing/request-headers/X-Own', { hmac: true });
  await put('sys/config/ui/headers/X-Own', { values: ['a'] });
  await put('sys/quotas/config', { enable_rate_limit_response_headers: true, rate_limit_exempt_paths: ['kv/free'] });
  await put('sys/quotas/rate-limit/logins', { rate: 500, path: 'auth/approle/', role: 'web', block_interval: '5s' });
  await put('sys/rotate/config', { max_operations: 2_000_000, interval: '48h' });
  await put('sys/storage/raft/autopilot/configuration', { server_stabilization_time: '25s', max_trailing_logs: 500 });
  await put('sys/audit/file', { type: 'file', options: { file_path: join(folder, 'audit.log') } });
}

export async function fill(vault, services) {
  const put = (path, body = {}, options) => must(vault, 'POST', path, body, options);
  const read = async (path) => (await must(vault, 'GET', path)).data;
  await put('sys/mounts/kv', { type: 'kv' });
  for (const name of ['app', 'staff', 'shop']) await put(`kv/${name}`, { name });
  for (const type of TYPES) await put(`sys/auth/${type}`, { type });
  const mounts = await read('sys/auth');
  const accessorOf = (type) => mounts[`${type}/`].accessor;
  await put('sys/policies/acl/staff', { policy: grant('kv/staff') });
  const ofTeam = grant(`kv/{{identity.entity.aliases.${accessorOf('jwt')}.metadata.team}}`);
  await put('sys/policies/acl/app', { policy: grant('kv/app') + ofTeam });
  const groups = {};
  for (const type of WITH_GROUPS) {
    groups[type] = (await put('identity/group', { name: type, type: 'external', policies: 'staff' })).data.id;
    await put('identity/group-alias', { name: 'staff', canonical_id: groups[type], mount_accessor: accessorOf(type) });
  }
  const logins = { ...(await fillMethods(put, read, services)), ...(await fillAws(put, services)) };
  const clients = await fillCert(put, services);
  const tokens = { cert: (await postAs(vault, services.ca, clients.valid, 'auth/cert/login')).body.auth };
  for (const [name, [path, body]] of Object.entries(logins))
    tokens[name] = (await must({ url: vault.url }, 'POST', `auth/${path}`, body)).auth;
  await put('cubbyhole/deep/note', { mine: true }, { token: tokens.userpass.client_token });
  await put('cubbyhole/note', { root: true });
  await put('auth/token/create', { id: 'custom', policies: 'app' });
  await put('cubbyhole/note', { custom: true }, { token: 'custom' });
  const wrap = { headers: { 'X-Vault-Wrap-TTL': '1h' } };
  const wrapped = {
    secret: (await call(vault.url, 'GET', 'kv/app', { token: vault.token, ...wrap })).body.wrap_info,
    token: (await put('auth/token/create', { policies: 'app', meta: { a: 'b' } }, wrap)).wrap_info,
  };
  await put('sys/auth/local', { type: 'userpass', local: true });
  await put('auth/local/users/bob', { ...PASSWORD, token_type: 'batch' });
  const localEntity = (await put('auth/local/login/bob', PASSWORD)).auth.entity_id;
  await fillSystem(put, services);
  return { localEntity, logins, clients, tokens, groups, wrapped, accessorOf };
}
