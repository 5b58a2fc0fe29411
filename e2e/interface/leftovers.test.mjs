/** What a person leaves in the page of the web interface, for themselves or for the next one. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { must, startDevServer } from '../harness/cluster.mjs';
import { ACCOUNT_MENU, assertNowhere, chooseInAccountMenu, signInByToken } from './person.mjs';

const MINUTE_MS = 60_000;

describe('a page of the web interface', () => {
  let server;
  let browser;

  const ask = (method, path, body) => must(server, method, path, body);
  /** A token without an entity, as all made by another one. */
  const newToken = async () => (await ask('POST', 'auth/token/create', { policies: ['root'] })).auth.client_token;
  /** A page of whom the token belongs to, whose clock can be put forward. */
  const open = async (path, token) => {
    const { page } = await openPage(browser);
    await page.clock.install();
    await signInByToken(page, `${server.url}/ui/${path}`, token);
    return page;
  };
  const signInAgain = async (page, token) => {
    await page.getByRole('combobox', { name: 'Method' }).selectOption('Token');
    await page.getByRole('textbox', { name: 'Token' }).fill(token);
    await page.getByRole('button', { name: 'Sign in', exact: true }).click();
    await page.getByRole('navigation', { name: 'Main' }).waitFor();
  };
  const said = (page, text) => page.getByRole('status').filter({ hasText: text }).first().waitFor();

  before(async () => {
    // One after the other: what was started is ended, also after a failure.
    browser = await openChromium();
    server = await startDevServer();
    await ask('POST', 'secret/data/shop', { data: { pin: 'stored' } });
  });
  after(async () => {
    await browser?.close();
    await server?.stop();
  });

  it('gives nothing that was typed to another token', async () => {
    const first = await newToken();
    const page = await open('secret/secret/shop', first);
    await page.getByRole('button', { name: 'Edit' }).click();
    await page.getByLabel('New value of pin').fill('typed-by-the-first');
    await ask('POST', 'auth/token/revoke', { token: first });
    // The page looks at its session once in a minute.
    await page.clock.runFor(2 * MINUTE_MS);
    await signInAgain(page, await newToken());
    await page.getByRole('heading', { name: 'shop' }).waitFor();
    await assertNowhere(page, 'typed-by-the-first');
    await page.context().close();
  });

  it('ends the session that was locked, and not the one after it', async () => {
    const page = await open('', await newToken());
    let told = 0;
    await page.route('**/revoke-self', (route) => (++told === 1 ? route.abort() : route.continue()));
    await chooseInAccountMenu(page, 'Lock');
    await page.getByRole('combobox', { name: 'Method' }).waitFor();
    await signInAgain(page, server.token);
    const before = told;
    await page.clock.runFor(MINUTE_MS);
    await page.getByRole('navigation', { name: 'Main' }).waitFor();
    assert.deepEqual([before, told], [2, 2]);
    await page.context().close();
  });

  it('keeps no password that was written, and an answer for minutes', async () => {
    await ask('POST', 'sys/auth/userpass', { type: 'userpass' });
    await ask('POST', 'sys/auth/approle', { type: 'approle' });
    await ask('POST', 'auth/approle/role/app', {});
    const page = await open('engine/auth/userpass?at=users/{username}', server.token);
    await page.getByLabel('username').fill('ann');
    await page.getByLabel('password', { exact: false }).first().fill('written-password');
    await page.getByRole('button', { name: 'Write', exact: true }).click();
    await said(page, 'Written.');
    await assertNowhere(page, 'written-password');

    await page.goto(`${server.url}/ui/engine/auth/approle?at=role/{role_name}/secret-id`);
    await page.getByLabel('role_name').fill('app');
    await page.getByRole('button', { name: 'Write', exact: true }).click();
    const answer = page.getByRole('rowheader', { name: 'secret_id', exact: true });
    await answer.waitFor();
    await page.clock.runFor(6 * MINUTE_MS);
    await answer.waitFor({ state: 'detached' });
    await page.context().close();
  });

  it('shows the entries of a path that can only be listed', async () => {
    await ask('POST', 'sys/mounts/pki', { type: 'pki' });
    const { data } = await ask('POST', 'pki/root/generate/internal', { common_name: 'ca', key_type: 'ec' });
    const page = await open('engine/pki?at=certs', server.token);
    await page.getByText(data.serial_number).waitFor();
    await page.context().close();
  });

  it('makes a secret where an address led to none', async () => {
    const page = await open('secret/secret/led/to/none', server.token);
    await page.getByRole('button', { name: ACCOUNT_MENU }).click();
    await page.getByRole('definition').filter({ hasText: 'expires after 15 min idle' }).waitFor();
    await page.getByRole('button', { name: 'Create a secret here' }).click();
    await page.getByLabel('Key', { exact: true }).first().fill('pin');
    await page.getByRole('button', { name: 'Create', exact: true }).click();
    await page.getByRole('button', { name: 'Reveal pin' }).waitFor();
    await page.context().close();
  });

  it('begins to edit a policy with what is there now', async () => {
    const textOf = (folder) => `path "secret/data/${folder}" { capabilities = ["read"] }\n`;
    for (const name of ['one', 'two']) await ask('POST', `sys/policies/acl/${name}`, { policy: textOf(name) });
    const page = await open('policies/one', server.token);
    const text = page.getByRole('textbox', { name: 'Policy document' });
    const isShown = async (name) => {
      await page.getByRole('heading', { name, exact: true }).waitFor();
      await text.waitFor();
      return (await text.locator('.cm-line').allTextContents()).join('\n');
    };
    assert.equal(await isShown('one'), textOf('one'));
    await page.getByRole('link', { name: 'two', exact: true }).click();
    assert.equal(await isShown('two'), textOf('two'));
    await ask('POST', 'sys/policies/acl/one', { policy: textOf('new') });
    await page.getByRole('link', { name: 'one', exact: true }).click();
    assert.equal(await isShown('one'), textOf('new'));
    await page.context().close();
  });
});
