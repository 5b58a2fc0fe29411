/** The audit log in the web interface: who did what, for who may see it, and harmless whatever was sent. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, afterEach, before, describe, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { Cluster, call } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { assertNowhere, signIn } from './person.mjs';

const AUDITOR = `
path "sys/internal/audit/search" { capabilities = ["update", "sudo"] }
path "sys/capabilities-accessor" { capabilities = ["update"] }
path "sys/policies/acl/*" { capabilities = ["read"] }
path "sys/storage/raft/autopilot/state" { capabilities = ["read"] }
`;
const HOSTILE = 'kv/<img src=x onerror=document.title=1>';

describe('the screen "Audit"', () => {
  let cluster;
  let browser;
  let page;
  let complaints;
  let found;

  const ask = (method, path, body) => cluster.must(method, path, body);
  const rows = () => page.getByRole('list', { name: 'Requests' }).getByRole('button');

  before(async () => {
    browser = await openChromium();
    cluster = await Cluster.start({ nodes: 1, settings: 'ui = true\n' });
    await cluster.mountKv();
    await ask('POST', 'sys/audit/file', { type: 'file', options: { file_path: join(cluster.folder, 'audit.log') } });
    await ask('POST', 'sys/policies/acl/auditor', { policy: AUDITOR });
    await ask('POST', 'sys/auth/userpass', { type: 'userpass' });
    await ask('POST', 'auth/userpass/users/ann', { password: 'wonderland', token_policies: 'auditor' });
    await ask('POST', 'sys/policies/acl/reader', { policy: 'path "kv/*" { capabilities = ["read", "list"] }' });
    await ask('POST', 'auth/userpass/users/bob', { password: 'builder', token_policies: 'reader' });
    for (let at = 0; at < 300; at++) await ask('GET', `sys/health`).then(() => ask('PUT', `kv/many/${at}`, { at }));
    ({ client_token: found } = (await ask('POST', 'auth/token/create', { policies: ['default'] })).auth);
    const { url } = cluster.nodes[0];
    const path = HOSTILE.split('/').map(encodeURIComponent).join('/');
    assert.equal((await call(url, 'GET', path, { token: found })).status, 403);
    assert.equal((await call(url, 'POST', 'auth/userpass/login/bob', { body: { password: 'no' } })).status, 400);
    ({ page, complaints } = await openPage(browser));
  });
  after(async () => {
    await browser?.close();
    await cluster?.stop();
  });

  it('is not there for who may not see the log', async () => {
    const { page: other } = await openPage(browser);
    await signIn(other, `${cluster.nodes[0].url}/`, 'bob', 'builder');
    await other.getByRole('link', { name: 'Engines and auth' }).waitFor();
    assert.equal(await other.getByRole('link', { name: 'Audit' }).count(), 0);
    await other.getByRole('link', { name: 'Secrets', exact: true }).click();
    await other.getByRole('link', { name: /^many\/0/ }).waitFor();
    await other.close();
  });

  it('has no refusals by pages that only looked for what they can show', async () => {
    const { data } = await ask('POST', 'sys/internal/audit/search', {
      display_name: 'userpass-bob',
      outcome: 'refused',
    });
    assert.deepEqual(
      data.entries.map(({ entry }) => entry.request.path),
      [],
    );
  });

  it('begins with refused sign-ins on the overview', async () => {
    await signIn(page, `${cluster.nodes[0].url}/`, 'ann', 'wonderland');
    await page.getByRole('heading', { name: 'Failed sign-ins' }).waitFor();
    await page.getByRole('link', { name: '1 sign-in', exact: true }).click();
    await page.getByRole('button', { name: /auth\/userpass\/login\/bob.*denied/ }).waitFor();
    assert.equal(await rows().count(), 1, 'pages that look for a session are none');
  });

  it('searches by what is typed, and the address brings the question back', async () => {
    await page.getByLabel('Path').fill('kv/many/*');
    await page.getByLabel('Outcome').selectOption('any');
    await page.getByRole('button', { name: 'Search', exact: true }).click();
    await page.getByText('kv/many/299').waitFor();
    assert.ok((await rows().count()) < 100, 'only what is seen is in the page');
    await page.reload();
    assert.equal(await page.getByLabel('Path').inputValue(), 'kv/many/*');
    await page.getByText('kv/many/299').waitFor();
    // Reading on brings all pages.
    for (let turn = 0; turn < 40 && (await page.getByText('kv/many/0', { exact: true }).count()) === 0; turn++) {
      await page.mouse.wheel(0, 2000);
      await page.waitForTimeout(100);
    }
    await page.getByText('kv/many/0', { exact: true }).waitFor();
  });

  describe('where the answer takes long', () => {
    const SEARCH = '**/ui/v1/sys/internal/audit/search';
    const nothing = (more) => ({ json: { data: { entries: [], silent_nodes: [], ...more } } });
    const search = () => page.getByRole('button', { name: 'Search', exact: true }).click();
    afterEach(() => page.unroute(SEARCH));

    it('searches on by itself, says how far it is, and stops when somebody wants it', async () => {
      let asked = 0;
      const years = { cursor: 'further', searched_back_to: '2020-01-31T12:00:00Z' };
      await page.route(SEARCH, (route) => (++asked > 20 ? route.fulfill(nothing()) : route.fulfill(nothing(years))));
      await page.getByLabel('Path').fill('kv/rare');
      await search();
      await page.getByRole('status').getByText('Nothing found in the whole log.').waitFor();
      assert.equal(asked, 21);
      let goOn;
      await page.unroute(SEARCH);
      await page.route(SEARCH, async (route) => {
        if (route.request().postDataJSON().cursor) await new Promise((resolve) => (goOn = resolve));
        await route.fulfill(nothing(years));
      });
      await search();
      await page.getByText('Nothing found back to 31 Jan 2020').waitFor();
      await page.getByRole('button', { name: 'Stop' }).click();
      await eventually('a second question', () => goOn);
      goOn();
      await page.getByRole('button', { name: 'Search further back' }).waitFor();
    });

    it('says that a search was incomplete', async () => {
      await page.route(SEARCH, (route) => route.fulfill(nothing({ complete: false })));
      await page.getByLabel('Path').fill('kv/many/6');
      await search();
      await page.getByText('Nothing found in part of the log').waitFor();
    });

    it('says that a node is silent, and asks it again', async () => {
      await page.route(SEARCH, (route) => route.fulfill(nothing({ silent_nodes: ['node-1'] })));
      await page.getByLabel('Path').fill('kv/many/7');
      await search();
      await page.getByText('Nothing found on the nodes that responded.').waitFor();
      await page.unroute(SEARCH);
      await page.getByRole('button', { name: 'Search again' }).click();
      await page.getByText('1 request found').waitFor();
    });
  });

  it('finds a token that somebody found, and puts it into no address', async () => {
    await page.getByLabel('Path').fill('');
    await page.getByLabel('Token or value').fill(found);
    await page.getByRole('button', { name: 'Search', exact: true }).click();
    await page.getByText('2 requests found').waitFor();
    assert.ok(!page.url().includes(found));
    await page.getByRole('button', { name: /denied/ }).click();
    const entry = page.getByRole('complementary', { name: 'Request details' });
    await entry.getByRole('heading', { name: 'Denied' }).waitFor();
    assert.ok((await entry.textContent()).includes('<img src=x'));
    assert.equal(await page.locator('main img').count(), 0);
    assert.match(await page.title(), /^Audit log/);
  });

  it('leads from a refusal to the rule', async () => {
    await page.keyboard.press('Escape');
    await page.getByRole('complementary', { name: 'Request details' }).waitFor({ state: 'detached' });
    await page.getByRole('button', { name: /denied/ }).click();
    await page.getByRole('link', { name: 'Explain denial' }).last().click();
    await page.getByRole('heading', { name: 'Denied', exact: true }).waitFor();
    await page.getByText('who used a token with the policies default.').waitFor();
    await page.getByRole('heading', { name: 'Recently denied' }).waitFor();
    await assertNowhere(page, found);
    // The keyboard goes on where it was.
    await page.getByLabel('Path').fill('kv/many/7');
    await page.keyboard.press('Enter');
    await page.getByRole('row', { name: /^Requested kv\/many\/7/ }).waitFor();
    assert.ok(await page.getByLabel('Path').evaluate((input) => input === document.activeElement));
  });

  it('runs nothing of what was sent, and breaks no rule of the pages', () => {
    assert.deepEqual(complaints, []);
  });
});
