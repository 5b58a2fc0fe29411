/** Goes on working in a filled Vault. Each function gets what clients hold, and updates it. */
import { AcmeClient } from './acme-client.mjs';
import { HELLO, largeText } from './fill.mjs';

const remover =
  ({ cluster }) =>
  (path) =>
    cluster.must('DELETE', path);

async function kv(vault, held) {
  const { write } = vault;
  held.versions.push(largeText(800_000));
  await write('kv2/data/large', { data: { value: held.versions.at(-1) } });
  await write('kv2/destroy/large', { versions: [5] });
  for (const n of [2, 3, 4]) await write('kv2/data/changed', { data: { n } });
  await write('kv2/delete/changed', { versions: [2] });
  await write('kv2/destroy/changed', { versions: [1] });
  for (const path of ['kv1/deleted', 'kv2/metadata/deleted', 'kv2/metadata/recreated']) await remover(vault)(path);
  await write('kv2/data/recreated', { data: { n: 'again' } });
  await write('kv2/config', { max_versions: 20 });
}

async function transit(vault, held) {
  const { write } = vault;
  await write('transit/keys/old/rotate');
  held.newer = (await write('transit/encrypt/old', { plaintext: HELLO })).data.ciphertext;
  await write('transit/keys/deleted/config', { deletion_allowed: true });
  await remover(vault)('transit/keys/deleted');
}

async function pki(vault, held) {
  const { write, read } = vault;
  const issue = () => write('pki/issue/web', { common_name: 'later.example.com' });
  held.later = await issue();
  await write('pki/revoke', { serial_number: held.revokedLater.data.serial_number });
  await remover(vault)('pki/issuer/retired');
  await remover(vault)('pki/key/retired-key');
  // As in a CA rotation, names pass from one issuer or key to another.
  await write('pki/issuer/blue', { issuer_name: 'swap' });
  await write('pki/issuer/green', { issuer_name: 'blue' });
  await write('pki/issuer/swap', { issuer_name: 'green' });
  await write('pki/key/blue-key', { key_name: 'swap' });
  await write('pki/key/green-key', { key_name: 'blue-key' });
  await write('pki/key/swap', { key_name: 'green-key' });
  await write('pki/config/urls', { delta_crl_distribution_points: [] });
  await write('pki/config/auto-tidy', { safety_buffer: '200h' });
  await write('pki/roles/web', { allowed_domains: 'example.com', allow_subdomains: true, key_type: 'ec' });
  const { acme } = held;
  await acme.deactivated.post(vault, acme.deactivated.kid, { status: 'deactivated' });
  await new AcmeClient(acme.client.directory).register(vault, acme.used);
  for (let count = 0; count < 8; count++) await read('pki/crl/rotate');
  await read('pki/crl/rotate-delta');
}

async function ssh(vault, held) {
  const { write } = vault;
  await write('ssh/verify', { otp: held.used.data.key });
  await remover(vault)('ssh/config/ca');
  await write('ssh/config/ca', { key_type: 'ssh-ed25519' });
  await write('ssh/roles/once', { key_type: 'otp', default_user: 'bob' });
}

async function database({ write, read }, held) {
  await write('database/rotate-role/batch');
  await write('database/rotate-root/shop');
  await write('sys/leases/renew', { lease_id: held.renewed.lease_id, increment: '9h' });
  await write('sys/leases/revoke', { lease_id: held.revoked.lease_id, sync: true });
  held.later = await read('database/creds/app');
}

async function ldap({ write, request }, held) {
  await write('ldap/rotate-role/printer');
  // The account passes to another borrower. The lease of the former one stays.
  const [former, other] = held.checkOuts;
  await request('POST', 'ldap/library/helpdesk/check-in', {}, former.token);
  held.checkOuts = [await held.checkOut(), other];
  held.staleCheckOut = former;
  // A renewed token keeps its lease.
  await write('auth/token/renew', { token: other.token, increment: '100h' });
}

async function aws({ write }) {
  await write('aws/config/lease', { lease: '1h', lease_max: '6h' });
  await write('aws/roles/deploy', { external_id: '', session_tags: {} });
  await write('aws/static-roles/mailer', { username: 'mailer', rotation_period: '48h' });
}

async function consul({ write }) {
  await write('consul/roles/mesh', { service_identities: 'api' });
}

async function rabbitmq({ write }) {
  await write('rabbitmq/roles/app', { tags: 'monitoring' });
}

async function totp({ write }) {
  await write('totp/keys/site', { generate: true, issuer: 'store', account_name: 'ann' });
}

export const CHANGES = { kv, transit, pki, ssh, database, ldap, aws, consul, rabbitmq, totp };
