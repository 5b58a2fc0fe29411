/** Somebody ends the sessions of others at the web interface, in a hurry. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { must, startDevServer } from '../harness/cluster.mjs';
import { signInByToken } from './person.mjs';

describe('who ends several sessions at once', () => {
  let server;
  let browser;
  let page;

  const ask = (method, path, body) => must(server, method, path, body);
  const said = (text) => page.getByRole('status').filter({ hasText: text }).first().waitFor();
  const shown = () => page.getByRole('row', { name: /token-leaver/ }).count();

  before(async () => {
    // One after the other: what was started is ended, also after a failure.
    browser = await openChromium();
    server = await startDevServer();
    for (const ttl of ['1h', '2h', '3h'])
      await ask('POST', 'auth/token/create', { display_name: 'leaver', policies: ['default'], ttl });
    ({ page } = await openPage(browser));
    await signInByToken(page, `${server.url}/ui/sessions`, server.token);
  });
  after(async () => {
    await browser?.close();
    await server?.stop();
  });

  it('ends all others where one cannot be ended, and is told so', async () => {
    await page.getByRole('searchbox').fill('leaver');
    await page.getByRole('button', { name: 'Revoke these 3' }).click();
    const answer = { status: 500, json: { errors: ['the storage is full'] } };
    await page.route('**/auth/token/revoke-accessor', (route) => route.fulfill(answer), { times: 1 });
    await page.getByRole('dialog').getByRole('button', { name: 'Revoke' }).click();
    await said('Revoked 2 of 3. The storage is full.');
    await page.waitForFunction(() => document.querySelectorAll('main tbody tr').length === 1);
    assert.equal(await shown(), 1);
  });

  it('is not told that nothing was changed where no answer came', async () => {
    await page.getByRole('button', { name: 'Revoke, token-leaver' }).click();
    await page.route(
      '**/auth/token/revoke-accessor',
      async (route) => {
        await route.fetch();
        await route.abort();
      },
      { times: 1 },
    );
    await page.getByRole('dialog').getByRole('button', { name: 'Revoke' }).click();
    await page
      .getByRole('dialog')
      .getByText('This node is not responding. The change may have been applied: check before you try again.')
      .waitFor();
  });
});
