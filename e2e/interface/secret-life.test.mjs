/** What becomes of a secret at the page: written with all its lines, through a lost answer, deleted, written on, destroyed. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { call, must, startDevServer } from '../harness/cluster.mjs';
import { signInByToken } from './person.mjs';

/** The last line ends, too. */
const PEM = '-----BEGIN PRIVATE KEY-----\nMC4CAQAwBQYDK2VwBCIEIJ\nabc=\n-----END PRIVATE KEY-----\n';
/** What the page asks of a store after its first hundred secrets. */
const NEXT_PAGE = /detailed-metadata\/.*after=/;

describe('a secret at the page', () => {
  let server;
  let browser;
  let page;

  const answerOf = (method, path, body) => call(server.url, method, path, { body, token: server.token });
  const ask = async (method, path, body) => (await must(server, method, path, body))?.data;
  const open = (path) => page.goto(`${server.url}/ui/${path}`);
  const press = (name) => page.getByRole('button', { name, exact: true }).last().click();
  const said = (text) => page.getByRole('status').filter({ hasText: text }).waitFor();
  /** As a person does it: what comes from a clipboard, the browser changes for an input of one line. */
  const paste = async (label, text) => {
    await page.evaluate((copied) => navigator.clipboard.writeText(copied), text);
    await page.getByRole('textbox', { name: label }).first().click();
    await page.keyboard.press('Control+v');
  };

  before(async () => {
    // One after the other: what was started is ended, also after a failure.
    browser = await openChromium();
    server = await startDevServer();
    ({ page } = await openPage(browser));
    await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
    await signInByToken(page, `${server.url}/ui/`, server.token);
  });
  after(async () => {
    await browser?.close();
    await server?.stop();
  });

  it('keeps the lines of a key that is pasted', async () => {
    await open('secrets');
    await press('New secret');
    await page.getByLabel('Path in secret/').fill('tls');
    await page.getByLabel('Key', { exact: true }).first().fill('key');
    await paste('Value', PEM);
    await press('Create');
    await said('Created the secret, as version 1.');
    assert.deepEqual((await ask('GET', 'secret/data/tls')).data, { key: PEM });
    await press('Edit');
    await paste('New value of key', `${PEM}${PEM}`);
    await press('Save');
    await said('Saved as version 2.');
    assert.deepEqual((await ask('GET', 'secret/data/tls')).data, { key: PEM + PEM });
  });

  it('keeps them in the forms of engines, too', async () => {
    await open('engine/sys?at=policies/password/{name}');
    await page.getByLabel('name').first().fill('long');
    const policy = 'length = 20 # letters\nrule "charset" {\n  charset = "abcdefgh"\n}';
    await paste(/^Policy/, policy);
    await press('Write');
    await said('Written.');
    assert.equal((await ask('GET', 'sys/policies/password/long')).policy, policy);
  });

  it('is not missed before the whole store was searched', async () => {
    const names = Array.from({ length: 101 }, (_, at) => `many/s${String(at).padStart(3, '0')}`);
    for (const name of names) await ask('POST', `secret/data/${name}`, { data: { pin: '1' } });
    let goOn;
    const rest = new Promise((resolve) => (goOn = resolve));
    await page.route(NEXT_PAGE, async (route) => {
      await rest;
      await route.continue();
    });
    await open('secrets');
    await page.getByRole('link', { name: /^many\/s000/ }).waitFor();
    await page.getByLabel('Search paths and owners').fill('s100');
    await page.getByText('Searching.').waitFor();
    goOn();
    await page.getByRole('link', { name: /^many\/s100/ }).waitFor();
    await page.unroute(NEXT_PAGE);
  });

  it('does not claim that nothing was written where the answer was lost', async () => {
    await ask('POST', 'secret/data/lost', { data: { pin: '1' } });
    await open('secret/secret/lost');
    await press('Edit');
    await page.getByLabel('New value of pin').fill('2');
    await page.route('**/ui/v1/secret/data/lost', async (route) => {
      await route.fetch();
      await route.abort();
    });
    await press('Save');
    await page.getByText('The change may have been applied').waitFor();
    assert.equal(await page.getByText('Not saved').count(), 0);
    await page.unroute('**/ui/v1/secret/data/lost');
    await press('Save');
    await page.getByText('Version 2 was written in the meantime, possibly by your first attempt.').waitFor();
    assert.equal((await ask('GET', 'secret/data/lost')).data.pin, '2');
  });

  it('is written on after its newest version was deleted', async () => {
    await ask('POST', 'secret/data/back', { data: { pin: '1' } });
    await ask('DELETE', 'secret/data/back');
    await open('secret/secret/back');
    await press('Write a new version');
    await page.getByLabel('Name of a new key').fill('pin');
    await press('Add key');
    await page.getByLabel('New value of pin').fill('2');
    await press('Save');
    await said('Saved as version 2.');
    assert.deepEqual((await ask('GET', 'secret/data/back')).data, { pin: '2' });
  });

  it('gives back any version that is kept', async () => {
    for (const pin of ['1', '2', '3']) await ask('POST', 'secret/data/three', { data: { pin } });
    await ask('POST', 'secret/destroy/three', { versions: [2] });
    await open('secret/secret/three');
    await page.getByRole('button', { name: 'Compare with 1' }).waitFor();
    await press('Restore version 1');
    await press('Restore');
    await said('Restored version 1 as version 4.');
    assert.equal((await ask('GET', 'secret/data/three')).data.pin, '1');
  });

  it('loses a version, or all of them, after the page has said what that means', async () => {
    for (const pin of ['1', '2']) await ask('POST', 'secret/data/away', { data: { pin } });
    await open('secret/secret/away');
    await press('Destroy version 1');
    await page.getByText('This cannot be undone.').waitFor();
    await press('Destroy');
    await said('Destroyed version 1.');
    assert.equal((await ask('GET', 'secret/metadata/away')).versions[1].destroyed, true);
    await press('Destroy the secret');
    await page.getByText('Its 2 versions and its metadata').waitFor();
    await press('Destroy');
    await said('Destroyed secret/away.');
    assert.equal((await answerOf('GET', 'secret/metadata/away')).status, 404);
  });

  describe('in a store that keeps no versions', () => {
    before(() => ask('POST', 'sys/mounts/old', { type: 'kv', options: { version: '1' } }));

    it('is made, and never over another one', async () => {
      await ask('POST', 'old/taken', { pin: 'kept' });
      await open('secret/old/app');
      await page.getByText('No secret exists at').waitFor();
      await press('Create a secret here');
      await page.getByLabel('Path in old/').fill('taken');
      await page.getByLabel('Key', { exact: true }).first().fill('pin');
      await page.getByLabel('Value', { exact: true }).first().fill('2');
      await press('Create');
      await page.getByText('A secret already exists at taken').waitFor();
      await page.getByLabel('Path in old/').fill('app');
      await press('Create');
      await said('Created the secret.');
      assert.deepEqual(await ask('GET', 'old/app'), { pin: '2' });
      assert.deepEqual(await ask('GET', 'old/taken'), { pin: 'kept' });
    });

    it('is changed key by key, beside what others write', async () => {
      await ask('POST', 'old/one', { pin: '1', note: 'a' });
      await open('secret/old/one');
      await press('Edit');
      await page.getByLabel('New value of pin').fill('2');
      await ask('POST', 'old/one', { pin: '1', note: 'b' });
      await press('Save');
      await page.getByText('That changed note. The changes do not conflict.').waitFor();
      await press('Save both');
      await said('Saved.');
      assert.deepEqual(await ask('GET', 'old/one'), { pin: '2', note: 'b' });
    });

    it('is written as JSON, once somebody knows what that takes away', async () => {
      await ask('POST', 'old/json', { pin: '1', note: 'a' });
      await open('secret/old/json');
      await press('Edit');
      await page.getByRole('radio', { name: 'JSON (shows values)' }).click();
      const editor = page.getByRole('textbox', { name: 'The secret as JSON' });
      await editor.fill('{"pin":2,"limit":12345678901234567890}');
      await ask('POST', 'old/json', { pin: '1', note: 'b' });
      await press('Save');
      await page.getByText('someone else changed this secret').waitFor();
      assert.deepEqual(await ask('GET', 'old/json'), { pin: '1', note: 'b' });
      await press('Save mine');
      await said('Saved.');
      const headers = { 'x-vault-token': server.token };
      const stored = await (await fetch(`${server.url}/v1/old/json`, { headers })).text();
      assert.ok(stored.includes('"data":{"pin":2,"limit":12345678901234567890}'), stored);
    });

    it('is destroyed, after the page has said what that means', async () => {
      await ask('POST', 'old/away', { pin: '1' });
      await open('secret/old/away');
      await press('Destroy the secret');
      await page.getByText('Its values are removed permanently.').waitFor();
      await press('Destroy');
      await said('Destroyed old/away.');
      assert.equal((await answerOf('GET', 'old/away')).status, 404);
    });
  });
});
