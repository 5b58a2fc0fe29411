/** What an operator sets up at the web interface of a new server: policies, engines and logins. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { call, must, startDevServer } from '../harness/cluster.mjs';
import { signInByToken } from './person.mjs';

describe('an operator at the web interface', () => {
  let server;
  let browser;
  let page;

  const ask = async (method, path, body) => (await must(server, method, path, body))?.data;
  const said = (text) => page.getByRole('status').filter({ hasText: text }).first().waitFor();

  before(async () => {
    // One after the other: what was started is ended, also after a failure.
    browser = await openChromium();
    server = await startDevServer();
    await ask('POST', 'sys/mounts/app', { type: 'kv', options: { version: '2' } });
    await ask('POST', 'secret/data/shop', { data: { pin: 'stored' } });
    ({ page } = await openPage(browser));
    await signInByToken(page, `${server.url}/ui/`, server.token);
  });
  after(async () => {
    await browser?.close();
    await server?.stop();
  });

  it('names a new policy before it can be saved', async () => {
    await page.goto(`${server.url}/ui/policies`);
    const save = page.getByRole('button', { name: 'Save policy' });
    const name = page.getByLabel('Name of the new policy');
    await page.getByLabel('Path of a new rule').fill('secret/data/team/*');
    await page.getByRole('button', { name: 'Add rule' }).click();
    assert.ok(await save.isDisabled());
    await name.fill('Team');
    await save.click();
    await said('Saved the policy team.');
    await page.getByRole('heading', { name: 'team', exact: true }).waitFor();
    assert.match((await ask('GET', 'sys/policies/acl/team')).policy, /capabilities/);
  });

  it('opens the store that has secrets, and then the one that was used last', async () => {
    const store = page.getByRole('combobox', { name: 'Mount' });
    await page.goto(`${server.url}/ui/secrets`);
    await page.getByRole('link', { name: 'shop' }).waitFor();
    assert.equal(await store.inputValue(), 'secret/');
    await store.selectOption('app/');
    await page.getByText('No secrets in').waitFor();
    await page.reload();
    await page.getByText('No secrets in').waitFor();
    assert.equal(await store.inputValue(), 'app/');
  });

  it('enables an engine and a login by what the server offers, and disables them', async () => {
    await page.goto(`${server.url}/ui/engines`);
    const dialog = page.getByRole('dialog');
    await page.getByRole('button', { name: 'Enable a secrets engine' }).click();
    await dialog.getByLabel('Type').selectOption('kv');
    await dialog.getByLabel('Path').fill('team/kv');
    await dialog.getByLabel('description').fill('Of the team');
    await dialog.getByLabel('max_lease_ttl').fill('2h');
    await dialog.getByRole('button', { name: 'Enable' }).click();
    await said('Enabled kv at team/kv/.');
    await ask('POST', 'team/kv/data/one', { data: { pin: 'x' } });
    const made = (await ask('GET', 'sys/mounts'))['team/kv/'];
    assert.deepEqual(
      [made.description, made.options, made.config.max_lease_ttl],
      ['Of the team', { version: '2' }, 7200],
    );

    await page.getByRole('button', { name: 'Enable an auth method' }).click();
    await dialog.getByLabel('Type').selectOption('userpass');
    assert.ok(await dialog.getByLabel('Show on the sign-in page').isChecked());
    await dialog.getByRole('button', { name: 'Enable' }).click();
    await said('Enabled userpass at userpass/.');
    assert.equal((await ask('GET', 'sys/auth'))['userpass/'].config.listing_visibility, 'unauth');

    await page.getByRole('button', { name: 'Disable team/kv/' }).click();
    await dialog.getByText('1 secret that you may list').waitFor();
    await dialog.getByRole('button', { name: 'Disable' }).click();
    await said('Disabled team/kv/.');
    await page.getByRole('button', { name: 'Disable auth/userpass/' }).click();
    await dialog.getByText('All tokens that it issued are revoked.').waitFor();
    await dialog.getByRole('button', { name: 'Disable' }).click();
    await said('Disabled auth/userpass/.');
    assert.equal((await ask('GET', 'sys/mounts'))['team/kv/'], undefined);
    assert.equal((await ask('GET', 'sys/auth'))['userpass/'], undefined);
    assert.equal(await page.getByRole('button', { name: 'Disable sys/' }).count(), 0);
  });

  it('finds an engine by its name, and what there is in it', async () => {
    await ask('POST', 'sys/auth/people', { type: 'userpass' });
    await ask('POST', 'auth/people/users/ann', { password: 'wonderland', token_ttl: '1h' });
    await page.goto(`${server.url}/ui/`);
    await page.getByRole('navigation', { name: 'Main' }).waitFor();
    await page.keyboard.press('Control+k');
    await page.keyboard.type('people');
    await page.getByRole('option', { name: 'auth/people/' }).click();
    await page.getByRole('link', { name: 'All paths' }).click();
    await page.getByRole('link', { name: 'users', exact: true }).click();
    await page.getByRole('button', { name: 'ann' }).click();
    await page.getByRole('heading', { name: 'users/{username}' }).waitFor();
    await page.getByRole('button', { name: 'Read' }).click();
    await page.getByRole('row', { name: 'token_ttl 3600' }).waitFor();
    await ask('DELETE', 'sys/auth/people');
  });

  it('corrects the name of a thing, and finds the rest as it was typed', async () => {
    await ask('POST', 'sys/auth/people', { type: 'userpass' });
    await page.goto(`${server.url}/ui/engine/auth/people/?at=users%2F%7Busername%7D`);
    await page.getByLabel('username').fill('anm');
    await page.getByLabel('password').first().fill('wonderland');
    await page.getByLabel('username').fill('ann');
    await page.getByRole('button', { name: 'Write', exact: true }).click();
    await said('Written.');
    const login = { body: { password: 'wonderland' } };
    assert.equal((await call(server.url, 'POST', 'auth/people/login/ann', login)).status, 200);
    await ask('DELETE', 'sys/auth/people');
  });

  it('makes no new key in the place of another one', async () => {
    await ask('POST', 'sys/mounts/codes', { type: 'totp' });
    await ask('POST', 'codes/keys/bank', { generate: true, issuer: 'Bank', account_name: 'ann', exported: false });
    await page.goto(`${server.url}/ui/engine/codes/`);
    await page.getByRole('button', { name: 'New key' }).click();
    await page.getByLabel('Name', { exact: true }).fill('bank');
    await page.getByText('A key with this name already exists.').waitFor();
    assert.ok(await page.getByRole('button', { name: 'Create key' }).isDisabled());
    await ask('DELETE', 'sys/mounts/codes');
  });

  it('offers what the policies grant, also without a right to read the catalog', async () => {
    const policy = 'path "sys/mounts/*" { capabilities = ["update"] }\npath "sys/auth/*" { capabilities = ["update"] }';
    await ask('POST', 'sys/policies/acl/mounter', { policy: `${policy}\npath "secret/*" { capabilities = ["read"] }` });
    const body = { policies: ['mounter'] };
    const { auth } = (await call(server.url, 'POST', 'auth/token/create', { body, token: server.token })).body;
    const { page: other } = await openPage(browser);
    await signInByToken(other, `${server.url}/ui/engines`, auth.client_token);
    await other.getByRole('button', { name: 'Enable a secrets engine' }).waitFor();
    await other.getByRole('link', { name: 'secret/' }).waitFor();
    await other.waitForLoadState('networkidle');
    assert.equal(await other.getByRole('button', { name: /Enable an auth method|Disable/ }).count(), 0);
    await other.getByRole('button', { name: 'Enable a secrets engine' }).click();
    await other.getByRole('textbox', { name: 'Type' }).fill('transit');
    await other.getByRole('dialog').getByRole('button', { name: 'Enable' }).click();
    await other.getByRole('status').filter({ hasText: 'Enabled transit at transit/.' }).waitFor();
    await other.context().close();
  });
});
