/**
 * Every screen of the web interface, and what has to be there for it. Tests that go through all of them take them from here; the walk
 * fails where a route is missing.
 */
import { join } from 'node:path';
import { AREAS } from './areas.mjs';

const SHOP = ['adyen', 'stripe', 'postgres', 'session-signing'];

/**
 * By name: the address below `/ui/`, something that is there once the screen has read all, and what a person does there first.
 *
 * @type {Record<string, { at: string, there: RegExp, open?: (page: import('playwright-core').Page) => Promise<unknown> }>}
 */
export const SCREENS = {
  overview: { at: '', there: /Your secrets/ },
  secrets: { at: 'secrets', there: /session-signing/ },
  'new-secret': {
    at: 'secrets',
    there: /session-signing/,
    open: (page) => page.getByRole('button', { name: 'New secret' }).click(),
  },
  palette: {
    at: 'secrets',
    there: /session-signing/,
    open: async (page) => {
      await page.keyboard.press('Control+k');
      await page.getByRole('option', { name: 'Overview' }).waitFor();
    },
  },
  secret: { at: 'secret/secret/production/shop/stripe', there: /Older than all|api_key/ },
  edit: {
    at: 'secret/secret/production/shop/stripe',
    there: /api_key/,
    open: async (page) => {
      await page.getByRole('button', { name: 'Edit' }).click();
      await page.getByLabel('New value of api_key').fill('new');
    },
  },
  comparison: {
    at: 'secret/secret/production/shop/stripe',
    there: /api_key/,
    open: async (page) => {
      await page.getByRole('button', { name: 'Compare with 1' }).click();
      await page.getByText('did not change').waitFor();
    },
  },
  question: {
    at: 'secret/secret/production/shop/stripe',
    there: /api_key/,
    open: (page) => page.getByRole('button', { name: 'Delete version 2' }).click(),
  },
  why: {
    at: 'why?path=secret%2Fdata%2Fproduction%2Fshop%2Fstripe&operation=read',
    there: /Allowed/,
  },
  audit: { at: 'audit?path=sys%2Fmounts%2F*&operation=update', there: /requests? found/ },
  'audit-entry': {
    at: 'audit?path=sys%2Fauth%2Fuserpass',
    there: /requests? found/,
    open: async (page) => {
      await page.getByRole('list', { name: 'Requests' }).getByRole('button').first().click();
      await page.getByRole('complementary', { name: 'Request details' }).waitFor();
    },
  },
  policy: { at: 'policies/shop', there: /Policy document|may no longer|Edit the policy/ },
  'new-policy': { at: 'policies', there: /Name of the new policy/ },
  sessions: { at: 'sessions', there: /token-shop/ },
  certificates: { at: 'certificates', there: /www\.example\.com/ },
  snapshots: { at: 'snapshots', there: /New schedule/ },
  engines: { at: 'engines', there: /Secrets engines/ },
  'new-engine': {
    at: 'engines',
    there: /Secrets engines/,
    open: async (page) => {
      await page.getByRole('button', { name: 'Enable a secrets engine' }).click();
      await page.getByRole('dialog').getByLabel('Type').selectOption('kv');
      await page.getByRole('dialog').getByLabel('max_lease_ttl').waitFor();
    },
  },
  import: { at: 'import', there: /Choose the source/ },
  engine: { at: 'engine/pki/?at=certs', there: /Existing entries/ },
  'engine-path': { at: 'engine/pki/?at=roles%2F%7Bname%7D', there: /Existing entries/ },
  transit: { at: 'engine/transit/', there: /Disable older versions/ },
  totp: { at: 'engine/totp/', there: /Changes in/ },
  ssh: { at: 'engine/ssh/', there: /TrustedUserCAKeys/ },
  pki: { at: 'engine/pki/', there: /www\.example\.com/ },
  database: { at: 'engine/database/', there: /Rotate root password/ },
  'try-login': { at: 'engine/auth/userpass/?at=try', there: /revokes the token immediately/ },
  ...Object.assign({}, ...AREAS.map(({ screens }) => screens)),
  'no-screen': { at: 'nowhere', there: /Page not found/ },
};

/**
 * Fills a server that has nothing yet.
 *
 * @param ask `(method, path, body) => data` of who may do everything
 * @param {string} folder of the server, for its audit log
 */
export async function fillScreens(ask, folder) {
  await ask('POST', 'sys/audit/file', { type: 'file', options: { file_path: join(folder, 'audit.log') } });
  for (const place of ['production', 'staging', 'development'])
    for (const name of SHOP.slice(place === 'staging' ? 1 : 0))
      await ask('POST', `secret/data/${place}/shop/${name}`, { data: { api_key: 'x', account: 'y' } });
  await ask('POST', 'secret/metadata/production/shop/stripe', {
    custom_metadata: { owner: 'Payments', rotate: '6 months' },
  });
  await ask('POST', 'secret/data/production/shop/stripe', { data: { api_key: 'z', account: 'y' } });
  await ask('POST', 'sys/policies/acl/shop', {
    policy: 'path "secret/data/+/shop/*" {\n  capabilities = ["read", "update"]\n}\n',
  });
  await ask('POST', 'auth/token/create', { policies: ['shop'], display_name: 'shop' });
  await ask('POST', 'sys/mounts/pki', { type: 'pki' });
  await ask('POST', 'pki/root/generate/internal', { common_name: 'Example CA', key_type: 'ec', ttl: '87600h' });
  await ask('POST', 'pki/roles/web', { allowed_domains: ['example.com'], allow_subdomains: true, key_type: 'ec' });
  await ask('POST', 'pki/issue/web', { common_name: 'www.example.com', ttl: '200h' });
  for (const type of ['transit', 'totp', 'ssh', 'database']) await ask('POST', `sys/mounts/${type}`, { type });
  await ask('POST', 'sys/auth/userpass', { type: 'userpass' });
  await ask('POST', 'transit/keys/orders', {});
  await ask('POST', 'transit/keys/orders/rotate', {});
  await ask('POST', 'totp/keys/bank', { generate: true, issuer: 'Bank', account_name: 'ann', exported: false });
  await ask('POST', 'ssh/config/ca', { generate_signing_key: true, key_type: 'ed25519' });
  await ask('POST', 'ssh/roles/ops', { key_type: 'ca', allow_user_certificates: true, default_user: 'ann' });
  await ask('POST', 'database/config/shop', {
    plugin_name: 'postgresql-database-plugin',
    connection_url: 'postgresql://{{username}}:{{password}}@db.example/shop?sslmode=verify-full',
    username: 'coffer',
    password: 'x',
    allowed_roles: '*',
    verify_connection: false,
  });
  await ask('POST', 'database/roles/readonly', {
    db_name: 'shop',
    creation_statements: `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`,
    default_ttl: '1h',
  });
  for (const { fill } of AREAS) await fill(ask, folder);
}
