/**
 * Every screen of the web interface in both schemes and at three widths: axe finds nothing, nothing sticks out, and it looks as in the
 * pictures of `pictures/`. `COFFER_RENEW=1` makes these anew; `COFFER_PICTURES=FOLDER` keeps each screen in full size, to be looked at.
 * The short form checks overflow and landmarks at each width, and runs axe and compares pixels in one view of each screen.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { openChromium } from '../harness/chromium.mjs';
import { Cluster, must, startDevServer } from '../harness/cluster.mjs';
import { isLong } from '../harness/long.mjs';
import { eventually } from '../harness/program.mjs';
import { signIn, signInByToken } from './person.mjs';
import { Pictures, isRenewed, landmarksOf } from './pictures.mjs';
import { SCREENS, fillScreens } from './screens.mjs';
import { hasClock, openStillPage, stoppedClock, hideChance } from './still.mjs';
import { TEAM_SCREENS, fillTeamScreens } from './team-screens.mjs';
import { PASSWORD } from './team.mjs';

const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
const WIDTHS = [390, 1024, 1440];
const SCHEMES = ['light', 'dark'];
const VIEWS = SCHEMES.flatMap((scheme) => WIDTHS.map((width) => ({ title: `${scheme} ${width}`, scheme, width })));
const TITLES = VIEWS.map(({ title }) => title);
/** Widths change what is there, schemes its colours: two of six say all. */
const MAIN_TITLES = [TITLES[0], TITLES.at(-1)];
const FOLDER = process.env.COFFER_PICTURES;
const hasAllViews = isLong || isRenewed || Boolean(FOLDER);

describe('the screens of the web interface', () => {
  let server;
  let browser;
  let page;
  let pictures;

  const ask = async (method, path, body) => (await must(server, method, path, body))?.data;

  before(async () => {
    // One after the other: what was started is ended, also after a failure.
    browser = await openChromium();
    server = await startDevServer(hasClock ? { env: stoppedClock() } : {});
    await fillScreens(ask, server.folder);
    page = await openStillPage(browser);
    pictures = await Pictures.open(browser, !hasClock && 'there is no faketime');
  });
  after(async () => {
    await browser?.close();
    await server?.stop();
  });

  /**
   * Looks at the page as it is, at each width.
   *
   * @param {string[]} titles the views to take screenshots of; only their schemes are visited
   * @param check what has to be well in each view
   */
  async function viewsOf(name, titles, check = async () => undefined) {
    const views = VIEWS.map((view) => ({ ...view }));
    for (const view of views) {
      const { title, scheme, width } = view;
      if (!titles.some((each) => each.startsWith(scheme))) continue;
      await page.emulateMedia({ colorScheme: scheme });
      await page.setViewportSize({ width, height: 900 });
      await page.evaluate(hideChance);
      const path = FOLDER && join(FOLDER, `${name}-${scheme}-${width}.png`);
      // What lies below a dialog is as high as the window.
      const fullPage = (await page.locator('dialog[open]').count()) === 0;
      if (titles.includes(title)) view.shot = await page.screenshot({ fullPage, ...(path ? { path } : {}) });
      view.marks = await landmarksOf(page);
      await check(view);
    }
    return views;
  }

  async function look(name) {
    // By name, so that a screen has the same view when it is tested alone.
    const titles = hasAllViews ? TITLES : [MAIN_TITLES[name.length % MAIN_TITLES.length]];
    const views = await viewsOf(name, titles, async ({ title, width, shot }) => {
      const wide = await page.evaluate(() => document.documentElement.scrollWidth);
      assert.ok(wide <= width, `${name} is ${wide} wide at ${width}`);
      if (!shot || !MAIN_TITLES.includes(title)) return;
      const violations = await page.evaluate(`${AXE}; axe.run().then(({ violations }) => violations.map(
        ({ id, nodes }) => id + ': ' + nodes.map(({ html, any }) => html.slice(0, 160) + ' ' + (any[0]?.message ?? '')).join(' | ')))`);
      assert.deepEqual(violations, [], `${name}, ${title}`);
    });
    if (isRenewed) {
      const names = views.map(({ marks }) => marks.map((mark) => mark.name));
      assert.deepEqual(names.slice(0, WIDTHS.length), names.slice(WIDTHS.length), `${name} was still loading`);
    }
    assert.deepEqual(await pictures.compare(name, views), []);
  }

  async function visit(name, { at, there, open }) {
    await page.goto(`${server.url}/ui/${at}`);
    await page.getByText(there).or(page.getByLabel(there)).filter({ visible: true }).first().waitFor();
    await open?.(page);
    await page.waitForLoadState('networkidle');
    // On a busy machine, the network can be idle between two rounds of requests.
    await page.locator('.wait').first().waitFor({ state: 'detached' });
    // Buttons appear when the token's capabilities have arrived, which no indicator shows.
    await eventually(`the screen ${name} matches its picture`, () => look(name).then(() => true), 60_000);
  }

  it('look well: sign-in', async () => {
    await page.goto(`${server.url}/ui/`);
    await page.getByRole('textbox', { name: 'Token' }).waitFor();
    await look('sign-in');
    await signInByToken(page, `${server.url}/ui/`, server.token);
  });

  for (const [name, screen] of Object.entries(SCREENS)) it(`look well: ${name}`, () => visit(name, screen));

  describe('with ordinary policies', () => {
    const newPage = async () => {
      await page.context().close();
      page = await openStillPage(browser);
    };
    before(() => fillTeamScreens(server));
    after(newPage);

    for (const [user, screens] of Object.entries(TEAM_SCREENS))
      it(`look well: ${user}`, async () => {
        await newPage();
        await signIn(page, `${server.url}/ui/?namespace=shop`, user, PASSWORD);
        for (const [name, screen] of Object.entries(screens)) await visit(`${user}-${name}`, screen);
      });
  });

  it('look well: a new cluster', async () => {
    const press = async (name) => {
      await page.getByRole('button', { name }).click();
      // What comes into its place is not under the mouse.
      await page.mouse.move(0, 0);
    };
    const cluster = await Cluster.start({ nodes: 1, initialise: false, settings: 'ui = true\n' });
    try {
      await page.goto(`${cluster.nodes[0].url}/ui/`);
      await page.getByLabel('Number of key shares').fill('2');
      await page.getByLabel('Key threshold').fill('2');
      await look('new-cluster');
      await page.getByLabel('Encrypt them with PGP keys').check();
      await look('new-cluster-pgp');
      await page.getByLabel('Encrypt them with PGP keys').uncheck();
      await press('Initialize');
      await page.getByRole('heading', { name: 'Save these keys' }).waitFor();
      await look('new-keys');
      // It asks for any of the shares.
      await page.evaluate(() => void (crypto.getRandomValues = (numbers) => numbers.fill(0)));
      await press('I have saved them all');
      await look('new-keys-kept');
    } finally {
      await cluster.stop();
    }
  });

  it('look well: a sealed node', async () => {
    await ask('POST', 'sys/seal');
    await page.goto(`${server.url}/ui/`);
    await page.getByLabel('Unseal key share').waitFor();
    await look('sealed');
  });

  for (const [what, selector, property, value] of [
    ['a heading that is moved by 12 pixels', 'h1', 'translate', '0 12px'],
    ['another colour', '.gate-form', 'background', 'rgb(128 128 128 / 0.06)'],
    ['a button that is gone', '.button.primary', 'visibility', 'hidden'],
  ])
    it(`would show ${what}`, { skip: isRenewed }, async () => {
      const style = (text) =>
        page.locator(selector).evaluate((element, [name, to]) => element.style.setProperty(name, to), [property, text]);
      await style(value);
      const titles = hasAllViews ? TITLES : MAIN_TITLES;
      const said = await pictures.compare('sealed', await viewsOf(what, titles));
      await style('');
      for (const title of titles)
        assert.ok(
          said.some((line) => line.startsWith(`sealed, ${title}: `)),
          said.join('\n'),
        );
    });
});
