/** A session that the server ends: the page says why, sends nothing more, and goes on after the next sign-in. */
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { must, startDevServer } from '../harness/cluster.mjs';
import { beforeNextWrite, signIn, submitSignIn } from './person.mjs';

describe('a session that the server ends', () => {
  let server, browser, page;

  const write = (path, body) => must(server, 'POST', path, body);
  const revoke = () => write('sys/leases/revoke-prefix/auth/userpass', { sync: true });
  const open = async (name, path) => {
    await write(`auth/userpass/users/${name}`, { password: 'wonderland', token_policies: 'all' });
    ({ page } = await openPage(browser));
    await page.context().clock.install();
    await signIn(page, `${server.url}/ui/${path}`, name, 'wonderland');
    await page.getByRole('button', { name: 'Edit', exact: true }).waitFor();
  };
  /** Polls and retries are due within two minutes. The sign-in page itself requests the seal status and the methods. */
  const assertSilent = async () => {
    const sent = [];
    page.context().on('request', (request) => {
      const isOfGate = request.url().endsWith('/seal-status') || request.headers()['x-coffer-session'] === 'begin';
      if (request.url().includes('/ui/v1/') && !isOfGate) sent.push(request.url());
    });
    for (let count = 0; count < 4; count++) {
      await page.clock.runFor('00:30');
      await page.waitForResponse('**/seal-status');
    }
    assert.deepEqual(sent, []);
  };

  before(async () => {
    browser = await openChromium();
    server = await startDevServer();
    await write('sys/namespaces/team', {});
    await write('team/sys/mounts/secret', { type: 'kv-v2' });
    await write('secret/data/one', { data: { pin: 'root' } });
    await write('team/secret/data/one', { data: { pin: 'team' } });
    await write('sys/policies/acl/all', {
      policy: 'path "*" { capabilities = ["create", "read", "update", "patch", "list"] }',
    });
    await write('sys/auth/userpass', { type: 'userpass' });
  });
  afterEach(() => page?.context().close());
  after(async () => {
    await browser?.close();
    await server?.stop();
  });

  const disable = async (name) => {
    const { accessor } = (await must(server, 'GET', 'sys/auth/userpass')).data;
    const { id } = (await write('identity/lookup/entity', { alias_name: name, alias_mount_accessor: accessor })).data;
    await write(`identity/entity/id/${id}`, { disabled: true });
  };

  for (const [name, end, reason] of [
    ['revoked', revoke, 'Its token was revoked or has expired.'],
    ['disabled', disable, 'The account was disabled or deleted.'],
    ['expired', () => page.context().clearCookies(), 'A session lasts 12 h at most, or 15 min without activity.'],
  ])
    it(`says that it is ${name}, and falls silent`, async () => {
      await open(name, 'secret/secret/one');
      await end(name);
      // A poll may notice the end first, and hide the link.
      await page.locator('nav[aria-label=Main] a', { hasText: /^Secrets$/ }).dispatchEvent('click');
      await page.getByText(`Your session has ended. ${reason}`).waitFor();
      await assertSilent();
    });

  it('keeps a draft in its namespace, and goes on after a sign-in in another tab', async () => {
    await open('ann', 'secret/secret/one');
    await page.goto(`${server.url}/ui/secret/secret/one?namespace=team`);
    await page.getByRole('button', { name: 'Edit', exact: true }).click();
    await page.getByLabel('New value of pin').fill('typed');
    await beforeNextWrite(page, revoke);
    await page.getByRole('button', { name: 'Save', exact: true }).click();
    await page.getByText('Your session has ended.').waitFor();
    await assertSilent();

    const other = await page.context().newPage();
    await other.goto(`${server.url}/ui/`);
    await submitSignIn(other, { Username: 'ann', Password: 'wonderland' });
    await page.getByText('Your session had ended, so the request was not run.').waitFor();
    const stored = async (path) => (await must(server, 'GET', path)).data.data.pin;
    assert.equal(await stored('team/secret/data/one'), 'team');
    await page.getByRole('button', { name: 'Save', exact: true }).click();
    await page
      .getByRole('status')
      .filter({ hasText: /^Saved/ })
      .first()
      .waitFor();
    assert.deepEqual([await stored('team/secret/data/one'), await stored('secret/data/one')], ['typed', 'root']);
  });
});
