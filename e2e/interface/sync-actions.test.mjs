/** Sets up and repairs secrets sync in the web UI, in a namespace, and puts it under approval. The tests build on each other. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { after, before, describe, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { must, startDevServer } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { TYPES, startStore } from '../sync/mocks/index.mjs';
import { signInByToken } from './person.mjs';

const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
const PROD = 'sys/sync/destinations/gh/prod';
const LABELS = {
  region: 'Region',
  access_key_id: 'Access key ID',
  secret_access_key: 'Secret access key',
  key_vault_uri: 'Key vault URI',
  tenant_id: 'Tenant ID',
  client_id: 'Client ID',
  client_secret: 'Client secret',
  credentials: 'Service account key',
  repository_owner: 'Repository owner',
  repository_name: 'Repository name',
  access_token: 'Access token',
};
const rule = (path, ...capabilities) => `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }\n`;

describe('managing secrets sync', () => {
  const stores = {};
  let server, browser, page, complaints;

  const api = (method, path, body, token = server.token) =>
    must({ url: server.url, token }, method, `team/${path}`, body);
  const copies = async () => Object.values((await api('GET', `${PROD}/associations`)).data.associated_secrets);
  const see = (text, within = page) => within.getByText(text).first().waitFor();
  const press = (name, within = page) => within.getByRole('button', { name, exact: true }).last().click();
  const fill = (label, text) => page.getByLabel(label, { exact: true }).fill(text);
  const row = (text) => page.getByRole('row').filter({ hasText: text });

  async function submit(name) {
    await press(name, page.getByRole('dialog'));
    await page.locator('dialog[open]').first().waitFor({ state: 'detached' });
  }

  async function open(token = server.token, at = 'sync?destination=gh/prod&') {
    await page?.context().close();
    assert.deepEqual(complaints ?? [], []);
    ({ page, complaints } = await openPage(browser));
    await signInByToken(page, `${server.url}/ui/${at}namespace=team`, token);
  }

  async function user(name, policy) {
    await api('POST', `sys/policies/acl/${name}`, { policy });
    await api('POST', `auth/userpass/users/${name}`, { password: 'password', token_policies: [name] });
    return (await api('POST', `auth/userpass/login/${name}`, { password: 'password' })).auth;
  }

  async function addSecret(path) {
    await press('Add secret');
    await fill('Secret', path);
    await submit('Sync');
  }

  async function checkLooks() {
    for (const [width, colorScheme] of [
      [390, 'dark'],
      [1366, 'light'],
    ]) {
      await page.setViewportSize({ width, height: 900 });
      await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' });
      assert.deepEqual(await page.evaluate(`${AXE}; axe.run().then((all) => all.violations.map(({ id }) => id))`), []);
      assert.ok((await page.evaluate('document.documentElement.scrollWidth')) <= width);
    }
  }

  before(async () => {
    browser = await openChromium();
    for (const type of TYPES) stores[type] = await startStore(type, { writesMax: Infinity });
    server = await startDevServer({ env: Object.assign({}, ...TYPES.map((type) => stores[type].env)) });
    await must(server, 'POST', 'sys/namespaces/team', {});
    await must(server, 'POST', 'sys/config/internal-addresses', { allowed_in_namespaces: '127.0.0.1/32' });
    await api('POST', 'sys/mounts/kv', { type: 'kv-v2' });
    await api('POST', 'sys/auth/userpass', { type: 'userpass' });
    await api('POST', 'kv/data/app', { data: { a: '1', b: '2', c: '3' } });
    await api('POST', 'kv/data/web', { data: { taken: 'ours' } });
  });
  after(async () => {
    await browser?.close();
    await server?.stop();
    for (const store of Object.values(stores)) await store.close();
  });

  it('calls a cluster without a name Coffer', async () => {
    ({ page } = await openPage(browser));
    await page.goto(`${server.url}/ui/`);
    await see(/^Version /);
    assert.equal(await page.getByRole('heading', { level: 1 }).innerText(), 'Sign in to Coffer');
  });

  it('adds a destination of each type, and a secret', async () => {
    await open(server.token, 'sync?');
    for (const type of TYPES) {
      await press('Add destination');
      await page.getByLabel('Store').selectOption(type);
      await fill('Name', 'prod');
      const others = [];
      for (const [name, value] of Object.entries(stores[type].fields))
        if (LABELS[name]) await fill(LABELS[name], value);
        else others.push(`${name}=${value}`);
      await fill('Other API fields', others.join('\n'));
      if (type === 'gh') await fill('Name template', '{{ .SecretKey }}');
      await submit('Add');
      await see('No secrets to show', page.getByRole('region', { name: `${type}/prod` }));
      await addSecret('kv/app');
      await see('Synced', row(`${type}/prod`));
      assert.equal(stores[type].names().length, type === 'gh' ? 3 : 1);
    }
    await see('us-east-1', row('aws-sm/prod'));
    await press('Add destination');
    await fill('Name', 'prod');
    await press('Add');
    await see('already exists');
  });

  it('shows a failure first and its cause once, and replaces the credentials', async () => {
    await api('POST', PROD, { access_token: 'expired' });
    await eventually('all copies fail', async () => (await copies()).every((copy) => copy.last_error));
    await open();
    await see('3 of 3 copies failing', page.getByRole('row').nth(1));
    await see('3 copies: kv/app (');
    assert.equal(await page.getByText('invalid or expired; replace them').count(), 1);
    assert.doesNotMatch(await page.getByRole('main').innerText(), /_ERROR|SYNCED/);
    await page.keyboard.press('Tab');
    await page.getByRole('heading', { name: 'gh/prod' }).focus();
    assert.equal(await page.evaluate('getComputedStyle(document.activeElement).outlineStyle'), 'none');
    await checkLooks();
    await press('Replace credentials of gh/prod');
    await fill('Access token', stores.gh.fields.access_token);
    await submit('Replace');
    await see('Synced', row('acme/app'));
  });

  it('offers a narrow token only what it may do, and no all-clear', async () => {
    const set = `path "${PROD}/associations/set" {
      capabilities = ["update"], allowed_parameters = { mount = ["kv"], secret_name = [] } }`;
    stores.gh.plant('TAKEN', 'theirs');
    await open((await user('dev', rule('sys/sync/*', 'list') + rule('kv/data/*', 'read') + set)).client_token);
    await see(/Unknown\s*No permission to read/, row('gh/prod'));
    await addSecret('kv/web');
    await see(/Warning: "TAKEN"/);
    assert.equal(await page.getByRole('button', { name: /^(Retry|Remove|Replace|Add destination)/ }).count(), 0);
  });

  it('retries without adopting, renaming or taking over', async () => {
    await api('POST', PROD, { secret_name_template: 'NEW_{{ .SecretKey }}' });
    const state = async () => [(await api('GET', PROD)).data, (await copies()).map((copy) => copy.owner)];
    const former = await state();
    for (const capability of ['update', 'patch']) {
      await open((await user(capability, rule('*', 'read', 'list', capability))).client_token);
      await see('Needs a fix', page.getByRole('region', { name: 'gh/prod' }).getByRole('row').nth(1));
      stores.gh.secrets.delete('A');
      await press('Retry gh/prod');
      await see('Retrying gh/prod');
      await eventually('the copy is back', () => stores.gh.value('A'));
    }
    assert.deepEqual(await state(), former);
    assert.deepEqual([stores.gh.names(), stores.gh.value('TAKEN')], [['A', 'B', 'C', 'TAKEN'], 'theirs']);
    await api('POST', PROD, { secret_name_template: '{{ .SecretKey }}' });
  });

  it('takes over from owners who lost the right, and adopts when told to', async () => {
    await api('POST', PROD, { take_over: true }, (await user('ops', rule('*', 'read', 'update'))).client_token);
    for (const name of ['dev', 'ops']) await api('DELETE', `auth/userpass/users/${name}`);
    await open();
    for (const what of ['gh/prod', 'the secrets of gh/prod']) {
      await press(`Take over ${what}`);
      await submit('Take over');
    }
    for (const { owner } of [(await api('GET', PROD)).data, ...(await copies())]) assert.equal(owner.entity_id, '');
    assert.equal(stores.gh.value('TAKEN'), 'theirs');
    await press('Sync again kv/web');
    await page.getByLabel(/^Adopt/).check();
    await submit('Sync');
    await eventually('the secret is adopted', () => stores.gh.value('TAKEN') === 'ours');
  });

  it('holds a removal for an approval that was added in the policy editor', async () => {
    const lead = await user('lead', rule('sys/control-group/authorize', 'update'));
    await api('POST', 'identity/group', { name: 'leads "${', member_entity_ids: [lead.entity_id] });
    const held = await user('held', `# Reviewed\n${rule('sys/sync/*', 'read', 'list', 'delete')}`);
    await open(server.token, 'policies/held?');
    await press('Require approval for sys/sync/*');
    await press('Apply');
    await see('Approver groups: expected');
    await fill('Approver groups', 'leads "${');
    await fill('Number of approvals', '2');
    await submit('Apply');
    await press('Change approval for sys/sync/*');
    await fill('Number of approvals', '1');
    await checkLooks();
    await submit('Apply');
    await page.getByLabel('update at sys/sync/*').check();
    await press('Save policy');
    await see('Saved the policy');
    assert.match((await api('GET', 'sys/policies/acl/held')).data.policy, /^# Reviewed\n/);
    await checkLooks();
    await press('Remove approval for sys/sync/*');
    await see('without approval');

    await open(held.client_token);
    await press('Remove kv/web');
    await page.getByLabel('Also delete the copies').check();
    await see(/deletes synced copies.*TAKEN/);
    await press('Remove');
    await press('Request approval');
    await see('Your request');
    assert.equal(stores.gh.value('TAKEN'), 'ours');
    const [accessor] = (await api('GET', 'sys/control-group/requests?list=true')).data.keys;
    await api('POST', 'sys/control-group/authorize', { accessor }, lead.client_token);
    await submit('Run');
    await eventually('the copy is deleted', () => !stores.gh.value('TAKEN'));
  });

  it('removes a destination with or without its copies', async () => {
    await open();
    await press('Remove gh/prod');
    await see(/remain at their destinations.*A at gh\/prod/);
    await submit('Remove');
    await see('There is no destination gh/prod');
    assert.deepEqual(stores.gh.names(), ['A', 'B', 'C']);
    await page.getByRole('link', { name: 'gcp-sm/prod' }).click();
    await press('Remove gcp-sm/prod');
    await page.getByLabel('Also delete the copies').check();
    await see(/deletes synced copies/);
    await submit('Remove');
    await eventually('the copy is deleted', () => stores['gcp-sm'].names().length === 0);
  });
});
