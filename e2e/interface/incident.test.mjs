/** Incident response in the web UI and at the command line, on one node. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { Cluster, call } from '../harness/cluster.mjs';
import { testedHands } from './hands.mjs';
import { signInByToken } from './person.mjs';

const APP = `path "secret/*" { capabilities = ["read"] }
path "auth/token/create" { capabilities = ["update"] }`;
const REPORTER = 'path "sys/incidents/report" { capabilities = ["update", "sudo"] }';
const RESPONDER = `path "sys/incidents/*" { capabilities = ["read", "list", "update", "delete", "sudo"] }
path "auth/token/revoke-accessor" { capabilities = ["update"] }
path "secret/metadata/*" { capabilities = ["list"] }`;
const MARKUP = '<img src=x onerror=document.title=1>';

describe('incident response', () => {
  let cluster;
  let browser;
  let url;

  const ask = (method, path, body) => cluster.must(method, path, body);
  const tokenWith = async (policy) => (await ask('POST', 'auth/token/create', { policies: [policy] })).auth;
  const isValid = async (token) => (await call(url, 'GET', 'auth/token/lookup-self', { token })).status === 200;
  const exposed = async () => (await ask('GET', 'sys/incidents/exposed?list=true')).data.keys;

  /** A token whose child has read the secret `name`. */
  async function leak(name) {
    const path = `secret/data/${encodeURIComponent(name)}`;
    await ask('POST', path, { data: { key: `canary-3d(${name})` } });
    const { client_token: token, accessor } = await tokenWith('app');
    const child = (await call(url, 'POST', 'auth/token/create', { token, body: {} })).body.auth.client_token;
    assert.equal((await call(url, 'GET', path, { token: child })).status, 200);
    return { token, accessor, child };
  }

  async function openAs(policy) {
    const opened = await openPage(browser);
    await signInByToken(opened.page, `${url}/ui/incident`, (await tokenWith(policy)).client_token);
    await opened.page.getByRole('heading', { name: 'Incident response' }).waitFor();
    return opened;
  }

  before(async () => {
    browser = await openChromium();
    cluster = await Cluster.start({ nodes: 1, settings: 'ui = true\n' });
    [{ url }] = cluster.nodes;
    await ask('POST', 'sys/mounts/secret', { type: 'kv-v2' });
    await ask('POST', 'sys/audit/file', { type: 'file', options: { file_path: join(cluster.folder, 'audit.log') } });
    for (const [name, policy] of Object.entries({ app: APP, reporter: REPORTER, responder: RESPONDER }))
      await ask('POST', `sys/policies/acl/${name}`, { policy });
  });
  after(async () => {
    await browser?.close();
    await cluster?.stop();
  });

  for (const [by, handOf] of testedHands('keyboard'))
    it(`reports on a leaked token, exports the report and responds, by ${by}`, async () => {
      const name = `${by} ${MARKUP}`;
      const { token, child } = await leak(name);
      const { page, complaints } = await openAs('responder');
      const hand = handOf(page);
      await page.getByRole('button', { name: 'Create report' }).waitFor();
      await hand.type('Token', token);
      await hand.press('Create report');
      await page
        .getByText('Still exposed: 3 items. 2 requests by 2 tokens: 0 leases, 0 static roles and 1 secret.')
        .waitFor();
      await page.getByRole('region', { name: 'Secrets' }).getByText(`secret/${name}`).waitFor();
      for (const format of ['JSON', 'CSV']) {
        const [download] = await Promise.all([page.waitForEvent('download'), hand.press(`Export ${format}`)]);
        const text = readFileSync(await download.path(), 'utf8');
        assert.ok(text.includes(`secret/data/${name}`));
        for (const secret of [token, child, 'canary-3d']) assert.ok(!text.includes(secret));
      }
      await hand.press('Revoke and rotate…');
      await page.getByRole('checkbox', { name: 'Revoke 2 tokens, 0 leases and 0 credentials' }).waitFor();
      assert.equal(await isValid(child), true);
      await hand.press('Respond');
      await page.getByText('Marked as exposed', { exact: true }).waitFor();
      assert.deepEqual([await isValid(token), await isValid(child)], [false, false]);
      assert.ok((await exposed()).includes(`secret/${name}`));
      assert.ok(!page.url().includes(token));
      await page.reload();
      await page
        .getByRole('region', { name: 'Exposed secrets' })
        .getByRole('link', { name: `secret/${name}` })
        .waitFor();
      await hand.press(`Dismiss the mark of secret/${name}`);
      await hand.press('Dismiss');
      await page.getByRole('link', { name: `secret/${name}` }).waitFor({ state: 'detached' });
      assert.ok(!(await exposed()).includes(`secret/${name}`));
      assert.deepEqual(complaints, []);
      await page.context().close();
    });

  it('finds a pasted key of several lines, names its reader, and marks its copy', async () => {
    const key = 'first-line-7Kq9\nsecond-line-x0Lm';
    await ask('POST', 'secret/data/pasted', { data: { config: JSON.stringify({ key }) } });
    await ask('GET', 'secret/data/pasted');
    const { page, complaints } = await openAs('responder');
    await page.getByLabel('Search by').selectOption('Password or key');
    await page.getByRole('textbox', { name: 'Password or key' }).fill(key);
    await page.getByRole('button', { name: 'Create report' }).click();
    await page.getByText('Still exposed: 1 item. Found in 1 place and 0 leases.').waitFor();
    await page.getByRole('region', { name: 'Readers' }).getByText('root').waitFor();
    await page.getByRole('button', { name: 'Revoke and rotate…' }).click();
    await page.getByRole('checkbox', { name: 'Mark 1 secret as exposed' }).waitFor();
    await page.getByRole('button', { name: 'Respond', exact: true }).click();
    await page.getByRole('region', { name: 'Copies' }).getByText('Marked as exposed').waitFor();
    assert.doesNotMatch(page.url(), /7Kq9/);
    await page.reload();
    await page.getByRole('row', { name: 'secret/pasted A copy' }).waitFor();
    assert.deepEqual(complaints, []);
    await page.context().close();
  });

  it('keeps what was typed after a rejection, and offers a narrow token no response', async () => {
    const { accessor } = await leak('narrow');
    const { page } = await openAs('reporter');
    const denied = [];
    page.on('response', (response) => response.status() === 403 && denied.push(response.url()));
    await page.getByLabel('Search by').selectOption('Accessor');
    await page.getByLabel('Accessor', { exact: true }).fill(accessor);
    await page.getByLabel('Since').fill('2020-02-01T00:00');
    await page.getByLabel('Until').fill('2020-01-01T00:00');
    await page.getByRole('button', { name: 'Create report' }).click();
    await page
      .getByRole('alert')
      .getByText(/Since \(optional\) must not be after Until/)
      .waitFor();
    await page.getByLabel('Until').fill('');
    await page.getByRole('button', { name: 'Create report' }).click();
    await page.getByRole('region', { name: 'Secrets' }).getByText('secret/narrow').waitFor();
    assert.equal(await page.getByRole('button', { name: 'Revoke and rotate…' }).count(), 0);
    assert.deepEqual(denied, []);
    await page.context().close();
  });

  it('previews at the command line, and responds only with -yes', async () => {
    const { token, accessor, child } = await leak('cli');
    const cli = (args, as) => cluster.cli(cluster.nodes[0], ['incident', ...args], as);
    assert.match(
      (await cli(['report', '-since=1h', token])).stdout,
      /token-2 +read +secret\/data\/cli +127\.0\.0\.1 +fine/,
    );
    assert.match((await cli(['report', '-csv', '-accessor', accessor])).stdout, /^secret,.*,secret\/cli,,pending,/m);
    assert.equal((await cli(['report', '-accessor', '-entity', accessor])).code, 1);
    const preview = await cli(['respond', token]);
    assert.deepEqual([preview.code, await isValid(child)], [1, true]);
    assert.match(preview.stderr, /secret\/cli .* pending[^]*Run it again with -yes/);
    await ask('POST', 'sys/policies/acl/marker', { policy: RESPONDER.split('\n')[0] });
    const narrow = await cli(['respond', '-yes', '-mark=false', token], (await tokenWith('marker')).client_token);
    assert.equal(narrow.code, 2);
    assert.match(narrow.stdout, /token-1 .* failed .*permission denied[^]*secret\/cli .* pending/);
    const done = await cli(['respond', '-yes', '-format=json', token]);
    assert.deepEqual([done.code, await isValid(child)], [0, false]);
    assert.deepEqual(
      JSON.parse(done.stdout).tokens.map(({ status }) => status),
      ['revoked', 'revoked'],
    );
    assert.match((await cli(['exposed'])).stdout, /^secret\/cli +\d{4}-/m);
    assert.equal((await cli(['dismiss', 'secret/cli'])).code, 0);
    assert.match((await cli(['dismiss', 'secret/cli'])).stderr, /is not marked/);
    const after = await cli(['report', '-exit-code', token]);
    assert.deepEqual([after.code, after.stdout.split('\n')[0]], [0, 'Still exposed: none']);
  });

  it('leads with what needs review, and exits with 2', async () => {
    const { client_token: token } = await tokenWith('root');
    await call(url, 'POST', 'sys/policies/acl/planted', { token, body: { policy: APP } });
    for (const [expected, ...args] of [
      [2, 'respond', '-yes'],
      [0, 'report'],
      [2, 'report', '-exit-code'],
      [2, 'report', '-exit-code', '-csv'],
    ]) {
      const { code, stdout } = await cluster.cli(cluster.nodes[0], ['incident', ...args, token]);
      assert.equal(code, expected);
      assert.match(stdout.split('\n').slice(0, 4).join('\n'), /sys\/policies\/acl\/planted.*needs-review/);
    }
  });
});
