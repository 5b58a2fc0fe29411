/** The web UI shows what a token may list, and never presents what it could not read as empty. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { Cluster } from '../harness/cluster.mjs';
import { signIn, signInByToken } from './person.mjs';
import { fillScreens } from './screens.mjs';

/** By address: what a token sees that may list everything and read nothing. No list on these screens is empty. */
const LISTED = {
  'policies/shop': [/^default$/, /read capability on sys\/policies\/acl\/shop/],
  identity: [/Ann Lee/],
  'identity?list=groups': [/engineers/],
  mfa: [/authenticator/, /production/],
  'oidc-provider': [/portal/],
  sessions: [/pki\/issue\/leased/, /update capability on auth\/token\/lookup-accessor/],
  namespaces: [/research/],
  quotas: [/payments/, /No permission to read/],
  webhooks: [/deploy/, /No permission to read/],
  'sync?destination=gh/prod': [/^gh\/prod$/, /do not have (permission|access)/],
  plugins: [/^userpass$/],
  snapshots: [/nightly/, /unknown/],
  'engine/auth/directory/': [/support/, /No permission to read/, /read capability on auth\/directory\/config/],
  'engine/transit/': [/read capability on transit\/keys\/orders/],
  'engine/totp/': [/read capability on totp\/keys\/bank/],
  'engine/pki/?at=certs': [/^(\w\w:){8}/],
};
const EMPTY = /\b(?:None|Nothing|0)\b(?![.:\w-]\w)|\b(?:No|There is no) (?!permission)\w.*/;
const DENIED = /do not have (permission|access)|needs? the \w+( and \w+)? capabilit/;
const GUARDED = `path "database/creds/prod" {
  capabilities = ["read", "sudo"]
  mfa_methods = ["phone"]
  control_group { factor "leads" { identity { group_names = ["managers"] } } }
}
path "legacy/*" { policy = "write" }
`;

let cluster, browser, url;

const ask = async (method, path, body) => (await cluster.must(method, path, body))?.data;
const see = (page, text) => page.getByRole('main').getByText(text).filter({ visible: true }).first().waitFor();
const press = (page, name) => page.getByRole('button', { name, exact: true }).click();

async function newPage() {
  const { page } = await openPage(browser);
  const denied = [];
  page.on('response', (response) => response.status() === 403 && denied.push(new URL(response.url()).pathname));
  return { page, denied };
}

async function signedIn(name, policy, fields) {
  await ask('POST', `sys/policies/acl/${name}`, { policy });
  const { auth } = await cluster.must('POST', 'auth/token/create', { policies: [name], ...fields });
  const opened = await newPage();
  await signInByToken(opened.page, `${url}/ui/why`, auth.client_token);
  return opened;
}

/** The screen has these texts, calls nothing empty, and causes no denial. */
async function check({ page, denied }, at, texts) {
  denied.length = 0;
  await page.goto(`${url}/ui/${at}`);
  for (const text of texts) await see(page, text);
  await page.locator('main .wait').first().waitFor({ state: 'detached' });
  // The groups of the example project really have no members.
  const shown = (await page.getByRole('main').innerText()).replaceAll(/^project\.\S+\tInternal\t0$/gm, '');
  assert.doesNotMatch(shown, EMPTY);
  assert.deepEqual(denied, []);
}

describe('the web UI with partial access', () => {
  let lister, outsider;

  before(async () => {
    browser = await openChromium();
    cluster = await Cluster.start({ nodes: 1, settings: 'ui = true\n' });
    [{ url }] = cluster.nodes;
    await ask('POST', 'sys/mounts/secret', { type: 'kv-v2' });
    await fillScreens(ask, cluster.folder);
    for (const path of ['identity/oidc/client/portal', 'identity/oidc/scope/mail', 'auth/directory/users/ann'])
      await ask('POST', path, {});
    const { id } = await ask('POST', 'identity/entity', { name: 'Cy' });
    await ask('POST', 'identity/group/name/staff', { member_entity_ids: [id] });
    await ask('POST', 'pki/roles/leased', { allow_any_name: true, key_type: 'ec', generate_lease: true });
    await ask('POST', 'pki/issue/leased', { common_name: 'leased', ttl: '1h' });
    const schedule = { interval: '24h', storage_type: 'local', path_prefix: join(cluster.folder, 'snapshots') };
    await ask('POST', 'sys/storage/raft/snapshot-auto/config/nightly', schedule);
    lister = await signedIn('lister', 'path "*" { capabilities = ["list", "sudo"] }');
    const mounts = ['auth/directory', 'transit', 'totp', 'pki'];
    // Any rule within a mount makes the mount visible.
    outsider = await signedIn('outsider', mounts.map((at) => `path "${at}/x" { capabilities = ["read"] }`).join('\n'));
  });
  after(async () => {
    await browser?.close();
    await cluster?.stop();
  });

  for (const [at, texts] of Object.entries(LISTED)) {
    it(`${at}: shows the names to a token that may only list`, () => check(lister, at, texts));
    it(`${at}: tells a token that may not list`, () => check(outsider, at, [DENIED]));
  }

  it('says that leases are missing from the sessions', async () => {
    const tokens = await signedIn('tokens', 'path "auth/token/*" { capabilities = ["list", "update", "sudo"] }');
    await check(tokens, 'sessions', [/token-shop/, /list and sudo capabilities on exactly sys\/leases\/lookup\//]);
  });

  for (const [at, route] of [
    ['engine/pki/?at=certs', /v1\/pki\/certs/],
    ['snapshots', /snapshot-auto/],
    ['sessions', /token\/accessors/],
    ['identity', /capabilities-self/],
  ])
    it(`${at}: reports a failed request`, async (context) => {
      context.after(() => lister.page.unrouteAll());
      await lister.page.route(route, (one) => one.fulfill({ status: 500, json: { errors: ['the disk failed'] } }));
      await check(lister, at, [/the disk failed/]);
    });

  it('shows conditions, and their removal, to an editor who may not preview', async () => {
    await ask('POST', 'payments/sys/policies/acl/prod', { policy: GUARDED });
    const policy = 'path "sys/policies/acl/*" { capabilities = ["create", "read", "update", "list"] }';
    await ask('POST', 'payments/sys/policies/acl/editor', { policy });
    await ask('POST', 'payments/sys/auth/userpass', { type: 'userpass' });
    await ask('POST', 'payments/auth/userpass/users/eve', { password: 'secret', token_policies: 'editor' });
    const { page, denied } = await newPage();
    await signIn(page, `${url}/ui/policies/prod?namespace=payments`, 'eve', 'secret');
    denied.length = 0;
    await see(page, 'Approval: 1 of managers');
    for (const box of ['sudo at database/creds/prod', 'delete at legacy/*'])
      assert.ok(await page.getByLabel(box).isChecked());
    await press(page, 'Remove the rule for database/creds/prod');
    await page.getByLabel('Path of a new rule').fill('database/creds/prod');
    await press(page, 'Add rule');
    await see(page, 'database/creds/prod had MFA: phone');
    await see(page, /update capability on sys\/policies\/trial\/acl\/prod/);
    assert.deepEqual(denied, []);
  });

  it('saves no example as a grant', async () => {
    const { page } = await signedIn('admin', 'path "*" { capabilities = ["create", "read", "update", "list"] }');
    const connection = { plugin_name: 'mongodb-database-plugin', connection_url: 'mongodb://db.example/?tls=true' };
    await ask('POST', 'database/config/documents', { ...connection, verify_connection: false });
    await page.goto(`${url}/ui/configure/database/?kind=roles%2F`);
    await page.getByLabel('Name', { exact: true }).fill('app');
    await press(page, 'Choose documents');
    await see(page, /"roles"/);
    await press(page, 'Review changes');
    await see(page, 'Creation statements: replace <DATABASE>');
    await page.goto(`${url}/ui/setup?guide=database`);
    await press(page, 'Continue');
    assert.equal(await page.getByLabel('Allowed roles', { exact: true }).inputValue(), '');
  });

  it('sets the gaps of a usage report apart from its other text', async () => {
    const { page } = await signedIn('auditor', 'path "sys/*" { capabilities = ["read", "update", "list", "sudo"] }');
    await page.goto(`${url}/ui/policies/shop`);
    await press(page, 'Usage');
    await page.getByLabel('Period').selectOption('30');
    await press(page, 'Create report');
    const colorOf = (text) =>
      page
        .getByRole('dialog')
        .getByText(text)
        .first()
        .evaluate((one) => getComputedStyle(one).color);
    assert.notEqual(await colorOf(/incomplete/i), await colorOf(/^Covers /));
  });
});
