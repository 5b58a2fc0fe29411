/** No save overwrites a change that its author has not seen, and nothing drops a draft unasked. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { must, startDevServer } from '../harness/cluster.mjs';
import { beforeNextWrite, chooseInAccountMenu, signIn, signInByToken } from './person.mjs';

const rule = (path) => `path "${path}" {\n  capabilities = ["read"]\n}\n`;

/** As a developer in a protected environment: sees the keys, and changes them with approval. */
const PROPOSER = `
path "secret/subkeys/*" { capabilities = ["read"] }
path "secret/metadata/*" { capabilities = ["read", "list"] }
path "secret/data/*" {
  capabilities = ["create", "update", "patch"]
  control_group = {
    factor "leads" {
      identity {
        group_names = ["leads"]
        approvals = 1
      }
    }
  }
}`;

describe('a draft', () => {
  let server;
  let browser;
  let page;
  let complaints;

  const write = (path, body) => must(server, 'POST', path, body);
  const read = async (path) => (await must(server, 'GET', path)).data;
  const put = (name, data) => write(`secret/data/${name}`, { data });
  const open = (path) => page.goto(`${server.url}/ui/${path}`);
  const press = (name, on = page) => on.getByRole('button', { name, exact: true }).last().click();
  const see = (text, on = page) => on.getByText(text).first().waitFor();
  const valueOf = (key) => page.getByLabel(`New value of ${key}`);

  async function typePolicy(text) {
    await page.getByRole('textbox', { name: 'Policy document' }).press('Control+a');
    await page.keyboard.insertText(text);
  }

  async function edit(path, key, value) {
    await open(`secret/${path}`);
    await press('Edit');
    await valueOf(key).fill(value);
  }

  before(async () => {
    browser = await openChromium();
    server = await startDevServer();
    await write('sys/mounts/old', { type: 'kv' });
    ({ page, complaints } = await openPage(browser));
    await signInByToken(page, `${server.url}/ui/`, server.token);
  });
  after(() => Promise.all([browser?.close(), server?.stop()]));

  it("keeps another user's key after a look at the JSON, and warns once that key is typed too", async () => {
    await put('both', { A: '1', B: '1' });
    await edit('secret/both', 'B', 'mine');
    await put('both', { A: 'theirs', B: '1' });
    await press('Save');
    await see('The changes do not conflict.');
    await valueOf('A').fill('x');
    await see('You changed A too');
    await valueOf('A').fill('');
    await page.getByText('JSON (shows values)').click();
    await page.getByLabel('The secret as JSON').filter({ hasText: 'theirs' }).waitFor();
    await press('Save both as version 3');
    await see('Saved as version 3.');
    assert.deepEqual((await read('secret/data/both')).data, { A: 'theirs', B: 'mine' });
  });

  it('shows the value that it would overwrite in KV version 1, and starts from it after a discard', async () => {
    await write('old/app', { A: '1' });
    await edit('old/app', 'A', 'mine');
    await write('old/app', { A: 'theirs', NEW: '1' });
    await press('Save');
    await press('Reveal their value of A');
    await see('theirs');
    assert.deepEqual(await read('old/app'), { A: 'theirs', NEW: '1' });
    await press('Discard my changes');
    await page.getByRole('rowheader', { name: 'NEW' }).waitFor();
  });

  it('says that its secret was deleted, and rejects a key that it would drop', async () => {
    await put('gone', { A: '1', B: '1' });
    await edit('secret/gone', 'A', 'mine');
    await page.getByLabel('Name of a new key').fill('B ');
    await see('Add the key B in the form');
    await press('Add key');
    await see('already has the key "B"');
    await page.getByLabel('Name of a new key').fill('EMPTY ');
    await press('Add key');
    await must(server, 'DELETE', 'secret/metadata/gone');
    await press('Save');
    await see('someone else deleted this secret');
    await press('Save mine as version 1');
    await see('Saved as version 1.');
    assert.deepEqual((await read('secret/data/gone')).data, { A: 'mine', EMPTY: '' });
  });

  it('is dropped by a link, Back or Lock only after a question', async () => {
    await put('kept', { A: '1' });
    await open('secrets');
    await page.getByRole('link', { name: /^kept/ }).first().click();
    await press('Edit');
    await valueOf('A').fill('typed');
    const link = () => page.getByRole('link', { name: 'Policies' }).click();
    for (const leave of [link, () => page.evaluate(() => history.back()), () => chooseInAccountMenu(page, 'Lock')]) {
      await leave();
      await press('Keep editing');
      await page.waitForURL(/\/secret\/kept/);
      assert.equal(await valueOf('A').inputValue(), 'typed');
    }
    await link();
    await press('Discard');
    await page.getByRole('heading', { name: 'Policies' }).waitFor();
  });

  it("in a form's JSON field is dropped only after a question", async () => {
    await put('noted', { A: '1' });
    await open('engine/secret/?at=metadata/{path}&name=noted');
    await page.getByRole('textbox', { name: 'Custom metadata' }).pressSequentially('{');
    await page.getByRole('link', { name: 'Policies' }).click();
    await press('Discard');
    await page.getByRole('heading', { name: 'Policies' }).waitFor();
  });

  it('is dropped only after a question while its write is running', async () => {
    await open('engine/secret/?at=metadata/{path}&name=running');
    await page.getByLabel('delete_version_after').fill('soon');
    await beforeNextWrite(page, async () => {
      await page.getByRole('link', { name: 'Policies' }).click();
      await press('Keep editing');
    });
    await press('Write');
    await see('Not written.');
    await page.unrouteAll();
    assert.equal(await page.getByLabel('delete_version_after').inputValue(), 'soon');
    await page.getByRole('link', { name: 'Policies' }).click();
    await press('Discard');
    await page.getByRole('heading', { name: 'Policies' }).waitFor();
  });

  it('that is rejected after the user has left is reported', async () => {
    await open('engine/secret/?at=metadata/{path}&name=left');
    await page.getByLabel('delete_version_after').fill('soon');
    await beforeNextWrite(page, async () => {
      await page.getByRole('link', { name: 'Policies' }).click();
      await press('Discard');
      await page.getByRole('heading', { name: 'Policies' }).waitFor();
    });
    await press('Write');
    await page.getByRole('status').filter({ hasText: 'Not written.' }).waitFor();
    await page.unrouteAll();
  });

  it('of a new secret outlasts Escape, and gets its errors at their fields', async () => {
    await put('first', { A: '1' });
    await open('secrets');
    await press('New secret');
    const [keys, values] = ['Key', 'Value'].map((label) => page.getByLabel(label, { exact: true }));
    await page.getByLabel('Path in secret/').fill('t/../elsewhere');
    for (const at of [0, 1]) {
      await keys.nth(at).fill('PASS');
      await values.nth(at).fill(String(at));
    }
    await page.keyboard.press('Escape');
    await see('Discard your changes?');
    await page.keyboard.press('Escape');
    await press('Create');
    await see('Key: "PASS" appears twice');
    assert.equal(await keys.nth(1).getAttribute('aria-invalid'), 'true');
    await keys.nth(1).fill('USER ');
    await press('Create');
    await see('no segment may be empty');
    await page.getByLabel('Path in secret/').fill('made ');
    await press('Create');
    await see('Created the secret');
    assert.deepEqual((await read('secret/data/made')).data, { PASS: '0', USER: '1' });
  });

  it("of a policy is merged with another user's change, and never takes a name", async () => {
    await write('sys/policies/acl/shared', { policy: rule('a') });
    await open('policies/shared');
    await typePolicy(rule('a') + rule('mine'));
    await write('sys/policies/acl/shared', { policy: rule('a') + rule('theirs') });
    await press('Save policy');
    await see('+path "theirs"');
    await press('Save policy');
    await see('Saved the policy shared.');
    assert.equal(
      (await read('sys/policies/acl/shared')).policy.trim(),
      (rule('a') + rule('theirs') + rule('mine')).trim(),
    );
    await page.getByRole('link', { name: 'New policy' }).click();
    await page.getByLabel('Name of the new policy').fill('shared');
    await typePolicy(rule('b'));
    await press('Save policy');
    await see('a policy named "shared" already exists');
    await page.getByLabel('Name of the new policy').fill('own');
    await press('Save policy');
    await page.waitForURL(/policies\/own/);
  });

  it('of settings meets a change that comes between its check and its write', async () => {
    const path = 'sys/quotas/rate-limit/shared';
    await write(path, { path: 'old/', rate: 1000 });
    await open('quotas');
    await press('Edit shared');
    await page
      .getByRole('dialog')
      .getByLabel(/^Requests/)
      .fill('2000');
    await beforeNextWrite(page, () => write(path, { path: 'old/', rate: 3000 }));
    await press('Save');
    await see('"Requests" is now "3000"');
    await page.unrouteAll();
    assert.equal((await read(path)).rate, 3000);
  });

  it('does not overwrite a policy that is recreated to the same version during the save', async () => {
    const path = 'sys/policies/acl/reborn';
    await write(path, { policy: rule('first') });
    await open('policies/reborn');
    await typePolicy(rule('mine'));
    await beforeNextWrite(page, async () => {
      await must(server, 'DELETE', path);
      await write(path, { policy: rule('theirs') });
    });
    await press('Save policy');
    await see('+path "theirs"');
    await page.unrouteAll();
    assert.equal((await read(path)).policy, rule('theirs'));
  });

  it('does not patch a secret that is recreated to the same version, for a user without metadata', async (t) => {
    await write('sys/policies/acl/data', { policy: 'path "secret/data/*" { capabilities = ["read", "patch"] }' });
    const { auth } = await write('auth/token/create', { policies: ['data'] });
    const { page: user } = await openPage(browser);
    t.after(() => user.close());
    await put('reborn', { A: 'first' });
    await signInByToken(user, `${server.url}/ui/secret/secret/reborn`, auth.client_token);
    await press('Edit', user);
    await user.getByLabel('New value of A').fill('mine');
    await beforeNextWrite(user, async () => {
      await must(server, 'DELETE', 'secret/metadata/reborn');
      await put('reborn', { A: 'theirs' });
    });
    await press('Save', user);
    await see('Save mine as version 2', user);
    assert.deepEqual((await read('secret/data/reborn')).data, { A: 'theirs' });
  });

  it("merges an engine's settings, and shows the server's error at its field", async () => {
    const path = 'auth/approle/role/app';
    await write('sys/auth/approle', { type: 'approle' });
    await write(path, { token_ttl: '1h', token_max_ttl: '9h' });
    await open('configure/auth/approle/?kind=role%2F&name=app');
    const ttl = page.getByLabel('Token TTL', { exact: true });
    await ttl.fill('soon');
    await press('Review changes');
    await press('Save');
    await see('Not saved. Token TTL: ');
    await page.locator('[data-field=token_ttl][aria-invalid=true]:focus').waitFor();
    await ttl.fill('2h');
    await write(path, { token_ttl: '3h', token_max_ttl: '8h' });
    await press('Review changes');
    await press('Save');
    await see('"Token TTL" is now "3h"');
    await press('Save');
    await see('Saved the role app.');
    const { token_ttl, token_max_ttl } = await read(path);
    assert.deepEqual([token_ttl, token_max_ttl], [7200, 28_800]);
  });

  it('names what a restore drops, what a version added, and a version that cannot be undeleted', async () => {
    for (let version = 1; version <= 10; version++) await put('ten', { [`KEY${version}`]: 'v' });
    await write('secret/delete/ten', { versions: [2] });
    await open('secret/secret/ten');
    await press('Compare with 9');
    await page.getByRole('row', { name: /^KEY10 Added in version 10/ }).waitFor();
    await page.getByRole('row', { name: /^KEY9 .*Removed$/ }).waitFor();
    await press('Restore version 9');
    await see('version 1 is dropped permanently');
    await press('Cancel');
    await beforeNextWrite(page, () => must(server, 'DELETE', 'secret/metadata/ten'));
    await press('Undelete version 2');
    await see('Undelete failed.');
    await page.unrouteAll();
  });

  it('finds a secret by its full path, and exports an environment', async () => {
    for (const stage of ['dev', 'prod']) await put(`shop/${stage}/db`, { DB: stage });
    await put('shop/prod/api', { API: 'prod' });
    await open('secrets?folder=secret/shop/');
    await page.getByLabel('Search paths and owners').fill('secret/shop/prod/db');
    await see('1 secret of the 2');
    await press('Export folder');
    await page.getByRole('dialog').getByLabel('Environment').selectOption('Production');
    await press('Read the secrets');
    const [download] = await Promise.all([page.waitForEvent('download'), press('Download')]);
    assert.deepEqual(JSON.parse(readFileSync(await download.path(), 'utf8')), { API: 'prod', DB: 'prod' });
  });

  it('is imported and proposed by a user who may not read, and never from a stale form', async () => {
    await write('sys/auth/userpass', { type: 'userpass' });
    await write('sys/policies/acl/proposer', { policy: PROPOSER });
    await write('auth/userpass/users/dev', { password: 'p', token_policies: 'proposer' });
    await write('identity/group', { name: 'leads' });
    await put('held', { A: '1' });
    const { page: developer } = await openPage(browser);
    await signIn(developer, `${server.url}/ui/secret/secret/held`, 'dev', 'p');
    await press('Import keys', developer);
    await developer.getByLabel('Paste .env, JSON or YAML').fill('A=2\nB=2');
    await developer.getByRole('row', { name: /^A .*Replaced$/ }).waitFor();
    await put('held', { A: 'theirs' });
    await press('Import', developer);
    await see('Somebody else changed this secret', developer);
    await press('Import', developer);
    await press('Request approval', developer);
    await see('Waiting for approval.', developer);
    await put('held', { A: 'again' });
    await press('Back to my change', developer);
    await see('The preview now starts from what is stored', developer);
    assert.equal((await read('sys/control-group/requests?list=true')).keys.length, 1);
  });

  it('raises no error in the page', () => assert.deepEqual(complaints, []));
});
