/** Daily tasks in the web UI: sharing, export, moves, settings, tokens, CSRs, and fields that name other objects. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, afterEach, before, describe, it } from 'node:test';
import { parseEnv } from 'node:util';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { call, must, startDevServer } from '../harness/cluster.mjs';
import { assertNowhere, signInByToken } from './person.mjs';

const VALUES = `{"password":"it's \\"$x\\"\\r\\n#ä","id":12345678901234567890,"other":"stays-here"}`;
const DEVELOPER = `
  path "kv/*" { capabilities = ["create", "read", "update", "list"] }
  path "database/creds/app" { capabilities = ["read"] }
  path "transit/encrypt/orders" { capabilities = ["update"] }
  path "sys/mounts/kv/tune" { capabilities = ["read"] }
  path "auth/token/create/ci" { capabilities = ["update"] }`;

let server, browser, page, complaints, developer, developerToken;

const api = async (method, path, body) => (await must(server, method, path, body))?.data;
const field = (label, on = page) => on.getByLabel(label, { exact: true });
const button = (name, on = page) => on.getByRole('button', { name, exact: true }).last();
const press = (name, on = page) => button(name, on).click();
const follow = (name, on = page) => on.getByRole('link', { name, exact: true }).last().click();
const see = (text, on = page) => on.getByText(text).filter({ visible: true }).first().waitFor();
const open = (path, on = page) => on.goto(`${server.url}/ui/${path}`);
/** Requests as text, which keeps the digits of large numbers. */
const raw = async (method, path, body) =>
  (await fetch(`${server.url}/v1/${path}`, { method, body, headers: { 'x-vault-token': server.token } })).text();

async function reveal(label, on = page) {
  await press(`Reveal ${label}`, on);
  return field(`Value of ${label}`, on).textContent();
}

async function save() {
  await press('Review changes');
  await press('Save');
  await button('Review changes').waitFor({ state: 'detached' });
}

describe('daily tasks in the web UI', () => {
  before(async () => {
    browser = await openChromium();
    server = await startDevServer();
    await api('POST', 'sys/audit/file', { type: 'file', options: { file_path: join(server.folder, 'audit.log') } });
    await api('POST', 'sys/config/cors', { allowed_origins: 'https://other.example' });
    await api('POST', 'sys/auth/userpass', { type: 'userpass' });
    await api('POST', 'sys/policies/acl/shop-dev', { policy: DEVELOPER });
    await api('POST', 'sys/namespaces/team', {});
    for (const type of ['kv', 'database', 'transit']) await api('POST', `team/sys/mounts/${type}`, { type });
    await api('POST', 'team/sys/policies/acl/dev', { policy: DEVELOPER });
    await api('POST', 'team/auth/token/roles/ci', { allowed_policies: 'default' });
    await raw('POST', 'team/kv/api', VALUES);
    for (const path of ['shop/dev/api', 'shop/prod/api', 'shop/dev/db', 'old/a', 'old/b'])
      await raw('POST', `secret/data/${path}`, `{"data":${VALUES}}`);
    ({ page, complaints } = await openPage(browser));
    await signInByToken(page, `${server.url}/ui/tools`, server.token);
    developerToken = (await must(server, 'POST', 'team/auth/token/create', { policies: ['dev'] })).auth.client_token;
    ({ page: developer } = await openPage(browser));
    await signInByToken(developer, `${server.url}/ui/tools?namespace=team`, developerToken);
  });
  afterEach(() => assert.deepEqual(complaints.splice(0), []));
  after(async () => {
    await browser?.close();
    await server?.stop();
  });

  it('offers a developer in a namespace the names in the policies', async () => {
    await developer.getByRole('radio', { name: 'Create a token' }).click();
    assert.equal(await developer.getByRole('radio', { name: 'Seal' }).count(), 0);
    await press('Choose ci', developer);
    await press('Create token', developer);
    assert.equal(
      (await api('POST', 'team/auth/token/lookup', { token: await reveal('the token', developer) })).role,
      'ci',
    );
    await follow('Engines and auth', developer);
    await follow('database/', developer);
    await button('Generate credentials for app', developer).waitFor();
    assert.equal(await developer.getByRole('main').getByRole('textbox').count(), 0);
    await follow('Engines and auth', developer);
    await follow('transit/', developer);
    await developer.getByRole('heading', { name: 'orders' }).waitFor();
    await follow('Secrets', developer);
    await button('New secret', developer).waitFor();
    await follow('Settings', developer);
    await see('Max lease TTL', developer);
    assert.equal(await button('Edit mount settings', developer).count(), 0);
  });

  it('shares chosen keys once, with a recipient who is not signed in', async () => {
    await open('secret/kv/api?namespace=team', developer);
    await press('Share', developer);
    await field('other', developer).uncheck();
    await press('Create link', developer);
    // Another action leaves the link on the page.
    await button('Revoke link', developer).waitFor();
    await press('Export', developer);
    await press('Cancel', developer);
    const link = await reveal('the link', developer);
    const token = new URL(link).hash.slice(1);
    await api('POST', 'team/auth/token/revoke', { token: developerToken });
    await developer.close();

    const { page: recipient } = await openPage(browser);
    const sent = [];
    recipient.on('request', (request) => sent.push(request.url(), request.headers().referer));
    // A preview that runs the page's scripts.
    await recipient.goto(link);
    await button('Open the secret', recipient).waitFor();
    await recipient.reload();
    await press('Open the secret', recipient);
    assert.equal(await reveal('password', recipient), JSON.parse(VALUES).password);
    assert.equal(await reveal('id', recipient), '12345678901234567890');
    assert.equal(await button('Reveal other', recipient).count(), 0);
    await recipient.reload();
    await see('was already used', recipient);
    assert.deepEqual(await recipient.context().cookies(), []);
    await recipient.close();
    const [audit, log] = ['audit.log', 'server.log'].map((name) => readFileSync(join(server.folder, name), 'utf8'));
    assert.match(audit, /sys\/wrapping\/unwrap/);
    for (const text of [audit, log, sent.join()]) assert.ok(!text.includes(token));
  });

  it('revokes a link, and unwraps a pasted one', async () => {
    const share = async (text) => {
      await field('Text to share').fill(text);
      await press('Create link');
      return reveal('the link');
    };
    const revoked = await share('first');
    await press('Revoke link');
    const valid = await share('second');
    await page.getByRole('radio', { name: 'Unwrap' }).click();
    await field('Wrapping token or link').fill(revoked);
    await see('was already used');
    await field('Wrapping token or link').fill(valid);
    await press('Open the secret');
    assert.equal(await reveal('text'), 'second');
  });

  it('creates a token, but not with a misspelt policy', async () => {
    await page.getByRole('radio', { name: 'Create a token' }).click();
    await field('Policies').fill('shop-dve');
    await see('No such policy yet: shop-dve.');
    await press('Create token');
    await page.locator('input[type=checkbox]:invalid:focus').waitFor();
    await field('Policies').fill('sho');
    await press('Choose shop-dev');
    await field('TTL').fill('2h');
    await page.getByLabel('Orphan').check();
    await press('Create token');
    const made = await api('POST', 'auth/token/lookup', { token: await reveal('the token') });
    assert.deepEqual([made.policies, made.creation_ttl, made.orphan], [['default', 'shop-dev'], 7200, true]);
  });

  it('keeps a secret in the cubbyhole', async () => {
    await page.getByRole('radio', { name: 'Cubbyhole' }).click();
    await press('New secret');
    const inputs = page.getByRole('dialog').getByRole('textbox');
    for (const [at, text] of ['notes/a', 'pin', '0123'].entries()) await inputs.nth(at).fill(text);
    await press('Create');
    await follow('cubbyhole');
    await page.getByRole('link', { name: 'notes/a' }).waitFor();
    assert.deepEqual(await api('GET', 'cubbyhole/notes/a'), { pin: '0123' });
  });

  it('compares the environments of a folder', async () => {
    await follow('Secrets');
    await follow('shop/');
    await button('Add db, Production').waitFor();
    await follow(/^api, Development/);
    await page.getByRole('navigation', { name: 'Environments' }).getByText('Production').click();
    await page.waitForURL(/shop\/prod\/api/);
  });

  it('exports for the chosen target, and names a value that it cannot hold', async () => {
    await api('POST', 'secret/data/quoted', { data: { A: "p'a$s", B: '${stays-here}' } });
    await open('secret/secret/quoted');
    await press('Export');
    await page.getByLabel('Target').selectOption('python-dotenv');
    await see('"B": python-dotenv expands');
    assert.ok(await button('Download').isDisabled());
    assert.equal(await button('Copy to the clipboard').count(), 0);
    await assertNowhere(page, 'stays-here');
    await page.getByLabel('Target').selectOption('node');
    const [download] = await Promise.all([page.waitForEvent('download'), press('Download')]);
    assert.deepEqual(
      { ...parseEnv(await text(await download.createReadStream())) },
      { A: "p'a$s", B: '${stays-here}' },
    );
  });

  it('exports a secret that imports unchanged, and says what .env cannot carry', async () => {
    await open('secret/secret/old/a');
    await press('Export');
    await page.getByLabel('Target').selectOption('python-dotenv');
    await see('"id" becomes a string');
    await assertNowhere(page, 'stays-here');
    await page.getByLabel('Target').selectOption('yaml');
    const [download] = await Promise.all([page.waitForEvent('download'), press('Download')]);
    assert.equal(download.suggestedFilename(), 'a.yaml');
    await follow('old');
    await press('Import a secret');
    await page.getByRole('dialog').getByRole('textbox').first().fill('imported');
    await page.getByLabel('Or upload a file').setInputFiles(await download.path());
    await press('Create');
    await page.waitForURL(/secret\/imported/);
    assert.deepEqual((await api('GET', 'secret/data/imported')).data, JSON.parse(VALUES));
    assert.match(await raw('GET', 'secret/data/imported'), /"id":12345678901234567890/);
  });

  it('moves a secret and a folder, and replaces nothing', async () => {
    const review = async (to) => {
      await field('New path').fill(to);
      await press('Review');
    };
    await open('secret/secret/old/a');
    await press('Move');
    await review('c');
    await see('begin with a mount');
    await review('secret/old/b');
    await see(/Nothing was changed.*exist/);
    await review('secret/old/c');
    await press('Move', page.getByRole('dialog'));
    await page.getByRole('heading', { name: 'c', exact: true }).waitFor();
    await page.goBack();
    await see('No secret exists at');
    await follow('old');
    await press('Move folder');
    await review('secret/new');
    await press('Move', page.getByRole('dialog', { name: 'Move 2 secrets?' }));
    await page.getByRole('link', { name: /^new\/c/ }).waitFor();
    assert.deepEqual((await api('GET', 'secret/metadata/new?list=true')).keys, ['b', 'c']);
    assert.equal((await call(server.url, 'GET', 'secret/metadata/old?list=true', { token: server.token })).status, 404);
  });

  it('edits mount and KV settings, starting from the stored ones', async () => {
    await api('POST', 'secret/config', { max_versions: 7, delete_version_after: '900h' });
    await open('settings/secret/');
    await see('Max lease TTL');
    await press('Edit KV settings');
    assert.equal(await field('Max versions').inputValue(), '7');
    await field('Max versions').fill('20');
    await save();
    const kv = await api('GET', 'secret/config');
    assert.deepEqual([kv.max_versions, kv.delete_version_after], [20, '900h0m0s']);
    await open('settings/auth/userpass/');
    await press('Edit mount settings');
    await field('Description').fill('Staff');
    await field('Default lease TTL').fill('2h');
    await save();
    const { description, config } = await api('GET', 'sys/auth/userpass');
    assert.deepEqual([description, config.default_lease_ttl, config.max_lease_ttl], ['Staff', 7200, 0]);
  });

  it('signs a CSR, and does not send a private key', async () => {
    await api('POST', 'sys/mounts/pki', { type: 'pki' });
    const ca = await api('POST', 'pki/root/generate/internal', { common_name: 'CA', key_type: 'ec' });
    await api('POST', 'pki/roles/web', { allow_any_name: true, key_type: 'ec', ttl: '1h' });
    const request = await api('POST', 'pki/intermediate/generate/exported', {
      common_name: 'a.example',
      key_type: 'ec',
    });
    await open('engine/pki/');
    await page.getByRole('radio', { name: 'Sign a CSR' }).click();
    await page.getByRole('combobox', { name: 'Role' }).selectOption('web');
    await field('CSR').fill(request.private_key);
    await press('Sign');
    await see('contains a private key');
    await field('CSR').fill(request.csr);
    await press('Sign');
    const certificate = new X509Certificate(await field('Certificate chain').locator('pre').textContent());
    assert.equal(certificate.subject, 'CN=a.example');
    assert.ok(certificate.verify(new X509Certificate(ca.certificate).publicKey));
  });

  it('says that a search skipped a mount', async () => {
    await api('POST', 'sys/mounts/throttled', { type: 'kv' });
    await api('POST', 'sys/quotas/rate-limit/throttled', { path: 'throttled/', rate: 1, interval: '1h' });
    await api('POST', 'throttled/needle', { a: 'b' });
    await page.keyboard.press('Control+k');
    await page.getByRole('combobox', { name: 'Search or run' }).fill('needle');
    await page.getByRole('status').filter({ hasText: 'throttled/' }).waitFor();
    await page.keyboard.press('Escape');
    await api('DELETE', 'sys/mounts/throttled');
  });

  it('finds a group, and adds a user who has never logged in', async () => {
    await api('POST', 'identity/group', { name: 'shoppers', policies: 'shop-dev' });
    await api('POST', 'auth/userpass/users/newton', { password: 'apple' });
    await page.keyboard.press('Control+k');
    for (const text of ['sign out', 'seal', 'unwrap', 'newton', 'shoppers']) {
      await page.getByRole('combobox', { name: 'Search or run' }).fill(text);
      await page.getByRole('option', { name: text }).first().waitFor();
    }
    await page.keyboard.press('Enter');
    await press('Add members');
    await field('Entities').fill('new');
    await see('no entity before the first login');
    await press('Create the entity of newton (auth/userpass/)');
    await press('Add');
    await page.getByRole('link', { name: /^newton \(entity_/ }).waitFor();
    const { auth } = await must(server, 'POST', 'auth/userpass/login/newton', { password: 'apple' });
    assert.deepEqual(auth.identity_policies, ['shop-dev']);
  });

  it('registers an OIDC client for a group', async () => {
    const { id } = await api('POST', 'identity/group', { name: 'writers' });
    await follow('OIDC provider');
    await follow('New assignment');
    await field('Name').fill('staff');
    await field('Groups').fill('writ');
    await field('writers').check();
    await save();
    await follow('New client');
    await field('Name').fill('wiki');
    await press('Choose staff');
    await save();
    await follow('wiki');
    const secret = await reveal('the client secret');
    await field('Redirect URIs').fill('https://wiki.example/cb');
    await save();
    const client = await api('GET', 'identity/oidc/client/wiki');
    assert.deepEqual(
      [client.client_secret, client.assignments, client.redirect_uris],
      [secret, ['staff'], ['https://wiki.example/cb']],
    );
    assert.deepEqual((await api('GET', 'identity/oidc/assignment/staff')).group_ids, [id]);
  });

  it('writes a policy without HCL, and filters the list', async () => {
    for (let at = 0; at < 10; at++) await api('POST', `sys/policies/acl/p${at}`, { policy: DEVELOPER });
    await follow('Policies');
    await field('Name of the new policy').fill('clicked');
    await field('Path of a new rule').fill('secret/data/new/*');
    await press('Add rule');
    await field('update at secret/data/new/*').check();
    await press('Save policy');
    await page.getByRole('heading', { name: 'clicked' }).waitFor();
    const { policy } = await api('GET', 'sys/policies/acl/clicked');
    assert.equal(policy, 'path "secret/data/new/*" {\n  capabilities = ["read", "update"]\n}\n');
    await page.getByRole('searchbox').fill('Click');
    assert.deepEqual(await page.getByRole('navigation', { name: 'Policies' }).getByRole('link').allTextContents(), [
      'clicked',
    ]);
  });

  it('opens the audit log without its own status requests', async () => {
    await follow('Audit');
    await see(/requests? found/);
    assert.equal(await page.getByText('sys/capabilities-self').count(), 0);
    await field('Show status and capability checks').check();
    await see('sys/capabilities-self');
  });

  it('seals the node after a confirmation', async () => {
    await follow('Tools');
    await page.getByRole('radio', { name: 'Seal' }).click();
    await press('Seal this node');
    await see('Unsealing takes 1 unseal key share.');
    await press('Seal');
    await page.getByLabel('Unseal key share').waitFor();
  });
});
