/**
 * A store with 100,000 secrets at the web interface. Times are those of processors, of the page and of the server: what a person waits
 * on a machine that does nothing else. They depend on the machine, so only the long form asserts them; the short one has 10,000 secrets.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { must, startDevServer } from '../harness/cluster.mjs';
import { isLong } from '../harness/long.mjs';
import { signInByToken } from './person.mjs';

const NAMES = ['adyen', 'postgres', 'session-signing', 'smtp', 'stripe'];
/** Each team has ten folders of this many secrets. */
const APPS = isLong ? 1000 : 100;
const LAST = `app-${APPS - 1}`;
const TEAMS = { prod: ['ant', 'bee', 'cat', 'dog'], staging: ['ant', 'bee', 'cat'], dev: ['ant', 'bee', 'dog'] };
const ROWS_MAX = 200;
const WRITERS = 8;

describe(`a store with ${100 * APPS} secrets`, () => {
  let server;
  let browser;
  let page;
  let processor;

  const ask = (path, body) => must(server, 'POST', path, body, { timeoutMs: 600_000 });
  const copy = (from, to) => ask('sys/secrets/copy', { from: `secret/${from}/`, to: `secret/${to}/` });

  /** The processor time that something takes, in milliseconds. */
  const busyMs = async (work) => {
    const now = async () => {
      const { metrics } = await processor.send('Performance.getMetrics');
      return {
        page: 1000 * metrics.find(({ name }) => name === 'TaskDuration').value,
        server: server.process.processorMs,
      };
    };
    const begun = await now();
    await work();
    const ended = await now();
    return { page: Math.round(ended.page - begun.page), server: ended.server - begun.server };
  };
  const rows = () => page.getByRole('row').count();
  const search = () => page.getByRole('searchbox', { name: 'Search paths and owners' });

  before(async () => {
    // One after the other: what was started is ended, also after a failure.
    browser = await openChromium();
    server = await startDevServer();
    await ask('sys/mounts/small', { type: 'kv', options: { version: '2' } });
    await ask('small/data/one', { data: { api_key: 'x' } });
    const write = async (first) => {
      for (let at = first; at < APPS; at += WRITERS)
        await ask(`secret/data/prod/ant/apps-0/app-${at}/${NAMES[at % NAMES.length]}`, { data: { api_key: 'x' } });
    };
    await Promise.all(Array.from({ length: WRITERS }, (_, first) => write(first)));
    for (let at = 1; at < 10; at++) await copy('prod/ant/apps-0', `prod/ant/apps-${at}`);
    for (const [place, teams] of Object.entries(TEAMS))
      for (const team of teams) if (place !== 'prod' || team !== 'ant') await copy('prod/ant', `${place}/${team}`);
    ({ page } = await openPage(browser));
    await signInByToken(page, `${server.url}/ui/secrets`, server.token);
    await page.getByRole('combobox', { name: 'Mount' }).selectOption('small/');
    await page.getByRole('link', { name: 'one' }).waitFor();
    processor = await page.context().newCDPSession(page);
    await processor.send('Performance.enable', { timeDomain: 'threadTicks' });
  });
  after(async () => {
    await browser?.close();
    await server?.stop();
  });

  it('shows its first rows without rendering all', async (context) => {
    const busy = await busyMs(async () => {
      await page.getByRole('combobox', { name: 'Mount' }).selectOption('secret/');
      await page
        .getByRole('rowheader', { name: /adyen|stripe/ })
        .first()
        .waitFor();
    });
    context.diagnostic(`first rows: ${busy.page} ms of the page, ${busy.server} ms of the server`);
    if (isLong) assert.ok(busy.page + busy.server < 300, JSON.stringify(busy));
    assert.ok((await rows()) < ROWS_MAX);
  });

  it('loses no letter that is typed into the search, and finds what is meant', async (context) => {
    await page.getByText('search to find all').waitFor();
    const text = 'dog/apps-7/app-98/sm';
    const busy = await busyMs(async () => {
      await search().pressSequentially(text, { delay: 20 });
      assert.equal(await search().inputValue(), text);
      await page.getByText('1 secret that you may list.').waitFor();
    });
    context.diagnostic(`20 letters: ${busy.page} ms of the page, ${busy.server} ms of the server`);
    if (isLong) assert.ok(busy.page < 1000, JSON.stringify(busy));
    const row = page.getByRole('row', { name: /dog\/apps-7\/app-98/ });
    assert.match(await row.innerText(), /smtp/);
    // It is in production and development, and staging has no such team.
    await row.getByRole('button', { name: /^Add .*, Staging$/ }).waitFor();
    assert.deepEqual(await row.getByRole('link').count(), 2);
    await search().fill('');
  });

  it('reads on as somebody scrolls, and keeps few rows in the page', async () => {
    const read = async () =>
      Number(/([\d,]+) secrets/.exec(await page.locator('.foot').innerText())[1].replace(',', ''));
    await page.getByText('search to find all').waitFor();
    const before = await read();
    await page.evaluate(() => scrollTo(0, document.documentElement.scrollHeight));
    await page.waitForFunction(
      (first) => Number(/([\d,]+) secrets/.exec(document.querySelector('.foot').innerText)[1].replace(',', '')) > first,
      before,
    );
    assert.ok((await rows()) < ROWS_MAX);
  });

  it('is searched as a whole by the palette', async () => {
    await page.keyboard.press('Control+k');
    await page.keyboard.type(`bee/apps-9/${LAST}`);
    await page.getByRole('option', { name: `secret/staging/bee/apps-9/${LAST}/stripe` }).waitFor();
    await page.keyboard.press('Escape');
  });

  it('opens a folder from a breadcrumb, far beyond the first page', async () => {
    await page.goto(`${server.url}/ui/secret/secret/dev/dog/apps-9/${LAST}/stripe`);
    await page.getByRole('navigation', { name: 'Breadcrumb' }).getByRole('link', { name: LAST }).click();
    await page.getByText('1 secret that you may list.').waitFor();
    await page.getByRole('row', { name: `dog/apps-9/${LAST}` }).waitFor();
  });
});
