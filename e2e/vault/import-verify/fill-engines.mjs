/** Fills a Vault with secrets engines that need no other service. */
import { call, must } from '../../harness/cluster.mjs';

/** In every secret, and in no output. */
export const CANARY = 'canary-5e1f';

/** What a Vault has after years of use. */
async function fillLeftovers(vault, put) {
  await put('sys/mounts/upgraded', { type: 'kv' });
  await put('upgraded/a', { a: CANARY });
  await put('sys/mounts/upgraded/tune', { options: { version: '2' } });
  while ((await call(vault.url, 'GET', 'upgraded/metadata/a', { token: vault.token })).status !== 200);
  const login = async (mount) => {
    await put(`sys/auth/${mount}`, { type: 'userpass' });
    await put(`auth/${mount}/users/cy`, { password: CANARY });
    return (await put(`auth/${mount}/login/cy`, { password: CANARY })).auth;
  };
  await login('removed');
  await must(vault, 'DELETE', 'sys/auth/removed');
  await put(`identity/entity/id/${(await login('former')).entity_id}`, { policies: 'app', disabled: true });
  const { id: survivor } = (await put('identity/entity', { name: 'survivor' })).data;
  await put('identity/entity/merge', { from_entity_ids: (await login('merged')).entity_id, to_entity_id: survivor });
  await put('sys/auth/aws-ec2', { type: 'aws-ec2' });
  await put('auth/aws-ec2/role/host', { auth_type: 'ec2', bound_ami_id: 'ami-1' });
  await put('sys/auth/oidc', { type: 'oidc' });
  const { method_id: id } = (await put('identity/mfa/method/totp', { issuer: 'a', method_name: 'totp' })).data;
  await put('identity/mfa/login-enforcement/unused', { mfa_method_ids: id, auth_method_types: 'oidc' });
}

export async function fillEngines(vault) {
  const put = (path, body = {}) => must(vault, 'POST', path, body);
  await put('sys/mounts/kv2', { type: 'kv', options: { version: '2' } });
  for (const type of ['transit', 'pki', 'ssh', 'totp', 'database', 'kubernetes'])
    await put(`sys/mounts/${type}`, { type });
  await put('kv/deep/ü%20%231%3F', { [CANARY]: CANARY });
  // Vault upgrades a new KV 2 mount in the background.
  while ((await call(vault.url, 'GET', 'kv2/config', { token: vault.token })).status !== 200);
  for (const version of [1, 2, 3]) await put('kv2/data/team/db', { data: { password: CANARY, version } });
  await put('kv2/destroy/team/db', { versions: [1] });
  await put('kv2/delete/team/db', { versions: [2] });
  await put('kv2/metadata/team/db', { custom_metadata: { owner: CANARY } });
  await put('kv2/data/other', { data: { password: CANARY } });
  await put('transit/keys/aes');
  await put('transit/keys/aes/rotate');
  await put('transit/keys/signer', { type: 'ed25519' });
  await put('pki/root/generate/internal', { common_name: 'CA', key_type: 'ec', ttl: '100h' });
  await put('pki/roles/web', { allow_any_name: true, key_type: 'ec', ttl: '1h' });
  const issue = async () => (await put('pki/issue/web', { common_name: 'web' })).data.serial_number;
  const serial = await issue();
  await put('pki/revoke', { serial_number: await issue() });
  await put('ssh/config/ca', { key_type: 'ed25519' });
  await put('ssh/roles/ops', { key_type: 'ca', allow_user_certificates: true, allowed_users: 'ops' });
  await put('totp/keys/web', { generate: true, issuer: 'a', account_name: 'b' });
  await put('database/config/pg', {
    plugin_name: 'postgresql-database-plugin',
    connection_url: 'postgres://{{username}}:{{password}}@127.0.0.1:1/db',
    ...{ username: 'admin', password: CANARY, allowed_roles: 'app', verify_connection: false },
  });
  await put('database/roles/app', { db_name: 'pg', creation_statements: ['SELECT 1', 'SELECT 2'] });
  await put('kubernetes/roles/app', { allowed_kubernetes_namespaces: 'shop', service_account_name: 'web' });
  await put('sys/policies/password/long', { policy: 'length = 30\nrule "charset" { charset = "abc" }' });
  await put('identity/oidc/key/main', { allowed_client_ids: '*' });
  await put('identity/oidc/role/main', { key: 'main' });
  await put('identity/oidc/client/app', { key: 'main', redirect_uris: 'https://app.example' });
  await put('auth/token/roles/ci', { allowed_policies: 'app', token_period: '1h' });
  await fillLeftovers(vault, put);
  return { serial };
}
