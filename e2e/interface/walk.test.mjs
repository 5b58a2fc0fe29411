/**
 * Walks every screen of `screens.mjs`, and checks the rules that hold on all of them. A route of the UI that the walk
 * has not visited fails the last test.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { openChromium } from '../harness/chromium.mjs';
import { must, startDevServer } from '../harness/cluster.mjs';
import { signIn, signInByToken } from './person.mjs';
import { SCREENS, fillScreens } from './screens.mjs';
import { TEAM_SCREENS, fillTeamScreens } from './team-screens.mjs';
import { PASSWORD } from './team.mjs';
import { doubleClickAll } from './walk/buttons.mjs';
import { lostDrafts } from './walk/drafts.mjs';
import { DESKTOP, PHONE, faultsOnPhone, faultsWithLargeText, faultsWithMinimumFontSize } from './walk/layout.mjs';
import { FAILED_REVOCATIONS, addLongNames } from './walk/long-names.mjs';
import { settle, watchRequests } from './walk/requests.mjs';
import { ROUTES, routeOf } from './walk/routes.mjs';

/** The page of a one-time link has no session. */
const SESSIONLESS = '/unwrap';
/** So that the walk cannot pass by finding no buttons or forms. */
const DRAFTS_MIN = 15;
const WRITING_BUTTONS_MIN = 70;

describe('on every screen of the web UI', () => {
  let server;
  let browser;
  let page;
  const visited = new Set();
  const pressed = [];
  const writingButtons = [];
  let draftCount = 0;

  const ask = async (method, path, body) => (await must(server, method, path, body))?.data;

  async function newPage() {
    await page?.context().close();
    const context = await browser.newContext({ viewport: DESKTOP, reducedMotion: 'reduce' });
    context.setDefaultTimeout(60_000);
    await context.addInitScript(watchRequests);
    page = await context.newPage();
    // The browser asks before a page with a draft is left.
    page.on('dialog', (dialog) => void dialog.accept());
  }

  async function visit({ at, there, open }) {
    await page.unrouteAll();
    // An address that differs only after the # would keep the state of the page.
    if (at.includes('#')) await page.goto('about:blank');
    await page.goto(`${server.url}/ui/${at}`);
    await page.getByText(there).or(page.getByLabel(there)).filter({ visible: true }).first().waitFor();
    await settle(page);
    await open?.(page);
    await settle(page, 10);
    visited.add(routeOf(page.url().slice(`${server.url}/ui/`.length)));
  }

  function describeScreen(name, screen) {
    describe(name, () => {
      before(() => visit(screen));

      it('nothing overflows at 375 px', async () => assert.deepEqual(await faultsOnPhone(page), []));

      it('nothing overflows with large text', async () => {
        const faults = [...(await faultsWithLargeText(page)), ...(await faultsWithMinimumFontSize(page))];
        assert.deepEqual(faults, []);
      });

      it('a draft survives a link', async () => {
        const { typed, lost } = await lostDrafts(page, () => visit(screen));
        draftCount += typed;
        assert.deepEqual(lost, []);
      });

      it('a double click sends one write', async () => {
        const results = await doubleClickAll(page, {
          place: screen.at.replace(/[?#].*/, ''),
          pressed,
          reopen: () => visit(screen),
        });
        writingButtons.push(...results.map(({ button, writes }) => `${button}: ${writes[0].line}`));
        const repeats = ({ writes }) => new Set(writes.map(({ line, body }) => line + body)).size < writes.length;
        const repeating = results.filter(repeats).map(({ button }) => button);
        assert.deepEqual(repeating, []);
      });
    });
  }

  before(async () => {
    browser = await openChromium();
    server = await startDevServer();
    await fillScreens(ask, server.folder);
    await fillTeamScreens(server);
    await addLongNames(ask);
  });
  after(async () => {
    await browser?.close();
    await server?.stop();
  });

  describe('as root', () => {
    before(async () => {
      await newPage();
      await signInByToken(page, `${server.url}/ui/`, server.token);
    });
    for (const [name, screen] of Object.entries(SCREENS)) describeScreen(name, screen);
    describeScreen('failed-revocations', FAILED_REVOCATIONS);

    it('audit rows keep their time and operation at 375 px', async (test) => {
      await visit(SCREENS.audit);
      await page.setViewportSize(PHONE);
      test.after(() => page.setViewportSize(DESKTOP));
      await settle(page);
      const rows = page.getByRole('list', { name: 'Requests' }).getByRole('button');
      assert.match(await rows.first().innerText(), /\d\d:\d\d:\d\d[^]*update[^]*sys\/mounts/);
      const isCut = (row) => [...row.children].slice(0, 3).some((cell) => cell.scrollWidth > cell.clientWidth);
      assert.equal(await rows.first().evaluate(isCut), false, 'the time, user or operation is cut off');
      const first = await rows.nth(0).boundingBox();
      const second = await rows.nth(1).boundingBox();
      assert.ok(first.y + first.height <= second.y + 1, 'the rows overlap');
    });
  });

  for (const [user, screens] of Object.entries(TEAM_SCREENS))
    describe(`as ${user}`, () => {
      before(async () => {
        await newPage();
        await signIn(page, `${server.url}/ui/?namespace=shop`, user, PASSWORD);
      });
      for (const [name, screen] of Object.entries(screens)) describeScreen(`${user}-${name}`, screen);
    });

  describe('a revoked session falls silent', () => {
    before(async () => {
      await newPage();
      await page.clock.install();
      await page.goto(`${server.url}/ui/`);
    });

    for (const route of ROUTES.filter((each) => each !== SESSIONLESS))
      it(`at ${route}`, async () => {
        const { at, there } = Object.values(SCREENS).find((screen) => routeOf(screen.at) === route);
        const { auth } = await must(server, 'POST', 'auth/token/create', { policies: ['root'] });
        await signInByToken(page, `${server.url}/ui/${at}`, auth.client_token);
        await page.getByText(there).or(page.getByLabel(there)).filter({ visible: true }).first().waitFor();
        await settle(page);
        await ask('POST', 'auth/token/revoke', { token: auth.client_token });
        // By script, since a background request may have ended the session, and hidden the link.
        const link = page.locator(`.side nav a[href^="/ui/${route === '/secrets' ? 'engines' : 'secrets'}"]`);
        await link.dispatchEvent('click');
        await page.clock.fastForward('02:00');
        await page.getByRole('button', { name: 'Sign in', exact: true }).waitFor();
        await settle(page);
        await page.evaluate(() => void (window.walk.denied = []));
        // Back to the screen, and past each of its timers.
        await page.evaluate(() => history.back());
        await settle(page);
        await page.clock.fastForward('11:00');
        await settle(page, 20);
        assert.deepEqual(await page.evaluate(() => [...new Set(window.walk.denied)]), []);
      });
  });

  it('the walk has visited every route, and found drafts and buttons that write', (test) => {
    test.diagnostic(writingButtons.join('\n'));
    const missed = ROUTES.filter((route) => !visited.has(route));
    assert.deepEqual(missed, [], 'list a screen for these routes in screens.mjs');
    assert.ok(draftCount >= DRAFTS_MIN, `only ${draftCount} drafts were typed`);
    assert.ok(writingButtons.length >= WRITING_BUTTONS_MIN, `only ${writingButtons.length} buttons wrote`);
  });
});
