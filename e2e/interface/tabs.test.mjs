/** Several tabs of a browser are one session: what a person does in one of them counts for all. */
import { after, afterEach, before, beforeEach, describe, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { startDevServer } from '../harness/cluster.mjs';
import { chooseInAccountMenu, signInByToken } from './person.mjs';

describe('a person with two tabs', () => {
  let server;
  let browser;
  let page;
  let other;

  const menuOf = (tab) => tab.getByRole('navigation', { name: 'Main' });
  const gateOf = (tab) => tab.getByRole('heading', { name: /^Sign in to/ });

  before(async () => {
    // One after the other: what was started is ended, also after a failure.
    browser = await openChromium();
    server = await startDevServer();
  });
  beforeEach(async () => {
    ({ page } = await openPage(browser));
    const context = page.context();
    await context.clock.install();
    await signInByToken(page, `${server.url}/ui/`, server.token);
    other = await context.newPage();
    await other.goto(`${server.url}/ui/policies`);
    await menuOf(other).waitFor();
    await page.bringToFront();
  });
  afterEach(() => page.context().close());
  after(async () => {
    await browser?.close();
    await server?.stop();
  });

  it('goes on in one, though nobody has touched the other for long', async () => {
    for (let minutes = 0; minutes < 20; minutes += 5) {
      await page.keyboard.press('Shift');
      await page.clock.runFor('05:00');
    }
    await page.getByRole('link', { name: 'Policies' }).click();
    await page.getByRole('heading', { name: 'Policies' }).waitFor();
    await menuOf(other).waitFor();
    await page.clock.runFor('16:00');
    await gateOf(page).waitFor();
    await gateOf(other).waitFor();
  });

  it('locks both at once, and goes on in both', async () => {
    await chooseInAccountMenu(page, 'Lock');
    await gateOf(page).waitFor();
    await gateOf(other).waitFor();
    await signInByToken(page, `${server.url}/ui/`, server.token);
    // A tab looks once a minute whether there is a session.
    await page.clock.runFor('01:01');
    await menuOf(other).waitFor();
  });
});
