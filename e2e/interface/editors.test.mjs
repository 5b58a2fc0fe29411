/** The editors for policies and JSON in the web interface. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { must, startDevServer } from '../harness/cluster.mjs';
import { assertNowhere, reach, signInByToken } from './person.mjs';

const RULES = 'path "secret/data/shop/*" {\n  capabilities = ["read"]\n}\n';

describe('an editor in the web interface', () => {
  let server;
  let browser;
  let page;
  let complaints;
  /** The files that came. */
  const loaded = new Set();
  const hasEditor = () => [...loaded].some((name) => name.includes('code-mirror'));

  const ask = async (method, path, body) => (await must(server, method, path, body))?.data;
  const editor = (name) => page.getByRole('textbox', { name });
  /** Writes a text in the place of all that is there. */
  const write = async (name, text) => {
    await editor(name).press('Control+a');
    await page.keyboard.insertText(text);
  };
  /** Waits for a word that is offered, and takes it. */
  const take = async (name) => {
    await page.getByRole('option', { name, exact: true }).waitFor();
    // A key that was on its way when the words came means something else.
    await page.waitForTimeout(100);
    await page.keyboard.press('Enter');
  };

  before(async () => {
    browser = await openChromium();
    server = await startDevServer();
    await ask('POST', 'sys/policies/acl/shop', { policy: RULES });
    await ask('POST', 'secret/data/shop/stripe', { data: { api_key: 'first-value' } });
    ({ page, complaints } = await openPage(browser));
    page.on('requestfinished', (request) => void loaded.add(new URL(request.url()).pathname));
  });
  after(async () => {
    await browser?.close();
    await server?.stop();
  });

  it('is not loaded before somebody opens one', async () => {
    await signInByToken(page, `${server.url}/ui/`, server.token);
    await page.getByRole('heading', { name: /^Serving/ }).waitFor();
    assert.ok(loaded.size > 2);
    assert.ok(!hasEditor());
    await page.getByRole('link', { name: 'Policies' }).click();
    await page.getByRole('link', { name: 'shop', exact: true }).click();
    await editor('Policy document').waitFor();
    assert.ok(hasEditor());
  });

  it('completes paths and capabilities by the keyboard, and is left by Tab', async () => {
    await reach(page, 'Policy document');
    await page.keyboard.press('Control+End');
    await page.keyboard.type('path "secret/data/sh');
    await take('secret/data/shop/');
    await page.keyboard.type('st');
    await take('secret/data/shop/stripe');
    await page.keyboard.press('End');
    await page.keyboard.type(' {\ncap');
    await take('capabilities');
    await page.keyboard.type(' = ["del');
    await take('delete');
    await page.keyboard.press('Escape');
    await page.keyboard.press('Tab');
    assert.equal(await page.evaluate(() => document.activeElement.textContent), 'Save policy');
    await page.keyboard.press('Enter');
    await page.getByRole('status').filter({ hasText: 'Saved the policy shop.' }).waitFor();
    const { policy } = await ask('GET', 'sys/policies/acl/shop');
    assert.equal(policy, `${RULES}path "secret/data/shop/stripe" {\n  capabilities = ["delete"]\n}`);
  });

  it('marks what the server refuses, and what is hardly meant, where it stands', async () => {
    await write('Policy document', RULES.replace('read', 'reed'));
    const marked = page.locator('.cm-lintRange-error');
    await marked.first().waitFor();
    assert.equal(await marked.first().innerText(), '["reed"]');
    await write('Policy document', `${RULES}${RULES}`);
    await page.locator('.cm-lintRange-warning').first().waitFor();
    assert.equal(await page.locator('.cm-line', { has: page.locator('.cm-lintRange-warning') }).count(), 1);
    await page.getByRole('button', { name: 'Discard changes' }).click();
  });

  it('keeps a secret that is typed as JSON nowhere else', async () => {
    await page.goto(`${server.url}/ui/secret/secret/shop/stripe`);
    await page.getByRole('button', { name: 'Edit' }).click();
    await page.getByText('JSON (shows values)').click();
    const text = editor('The secret as JSON');
    await text.filter({ hasText: 'first-value' }).waitFor();
    await write('The secret as JSON', '{ "api_key": "typed-value", "e": 12345678901234567890 }');
    await assertNowhere(page, 'typed-value', ['editors']);
    await page.getByRole('button', { name: 'Save', exact: true }).click();
    await page.getByRole('status').filter({ hasText: 'Saved as version 2.' }).waitFor();
    await assertNowhere(page, 'typed-value');
    assert.equal((await ask('GET', 'secret/data/shop/stripe')).data.api_key, 'typed-value');
  });

  it('takes a new key in the form, also after a look at the JSON', async () => {
    await page.getByRole('button', { name: 'Edit' }).click();
    await page.getByText('JSON (shows values)').click();
    await editor('The secret as JSON').waitFor();
    await page.getByText('Form', { exact: true }).click();
    await page.getByLabel('Name of a new key').fill('pin');
    await page.getByRole('button', { name: 'Add key' }).click();
    await page.keyboard.type('1234');
    assert.equal(await page.getByLabel('New value of pin').count(), 1);
    await page.getByRole('button', { name: 'Save', exact: true }).click();
    await page.getByRole('status').filter({ hasText: 'Saved as version 3.' }).waitFor();
    assert.equal((await ask('GET', 'secret/data/shop/stripe')).data.pin, '1234');
  });

  it('does nothing that the policy of the page stops', () => {
    assert.deepEqual(complaints, []);
  });
});
