/** The overview's charts and warnings, importing secrets, breadcrumbs, and the order of sign-in methods. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { call, must, startDevServer } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { HANDS, testedHands } from './hands.mjs';
import { assertNowhere, reach, signInByToken } from './person.mjs';

const PASTE = 'Paste .env, JSON or YAML';
const MARKUP = '<img src=x onerror=alert(1)>';

describe('the overview and the secret pages', () => {
  let server;
  let browser;
  let page;
  let complaints;
  /** An LDAP server that hangs up, so that a rotation fails. */
  const directory = createServer((socket) => socket.destroy());

  const api = async (method, path, body, options) => (await must(server, method, path, body, options))?.data;
  const valuesOf = async (path) => (await api('GET', `secret/data/${path}`)).data;
  const open = (path) => page.goto(`${server.url}/ui/${path}`);
  const see = (text) => page.getByText(text).first().waitFor();
  const preview = async () =>
    (await page.getByRole('table', { name: 'Preview' }).locator('tbody tr').allInnerTexts()).map((row) =>
      row.split('\t'),
    );
  const upload = (name, buffer) =>
    page.getByLabel('Or upload a file').setInputFiles({ name, mimeType: 'text/plain', buffer });

  before(async () => {
    browser = await openChromium();
    server = await startDevServer();
    await once(directory.listen(0, '127.0.0.1'), 'listening');
    await api('POST', 'sys/auth/ldap', {
      type: 'ldap',
      description: 'Staff',
      config: { listing_visibility: 'unauth' },
    });
    await api('POST', 'auth/ldap/config', {
      url: `ldap://127.0.0.1:${directory.address().port}`,
      binddn: 'cn=coffer',
      bindpass: 'x',
      userdn: 'ou=people',
      rotation_period: 5,
    });
    await api('POST', 'sys/mounts/pki', { type: 'pki' });
    await api('POST', 'pki/root/generate/internal', { common_name: 'CA', key_type: 'ec', ttl: '8760h' });
    const role = { allow_any_name: true, key_type: 'ec' };
    await api('POST', 'pki/roles/fresh', role);
    await api('POST', 'pki/roles/old', { ...role, not_before_duration: '2000h' });
    for (const [name, by, ttl] of [
      ['due', 'old', '96h'],
      ['renewed', 'old', '48h'],
      ['renewed', 'fresh', '700h'],
    ])
      await api('POST', `pki/issue/${by}`, { common_name: `${name}.example.com`, ttl });
    ({ page, complaints } = await openPage(browser));
    await signInByToken(page, `${server.url}/ui/`, server.token);
  });
  after(async () => {
    await browser?.close();
    await server?.stop();
    directory.close();
  });

  for (const [name, handOf] of testedHands('mouse')) {
    it(`creates a secret from pasted .env text, by ${name}`, async () => {
      const hand = handOf(page);
      await open('secrets');
      await page.getByRole('button', { name: 'Import a secret' }).waitFor();
      await hand.press('Import a secret');
      await page.getByLabel(PASTE).waitFor();
      await hand.type('Path in secret/', `${name}/a b/app`);
      await hand.type(PASTE, 'export USER=ann\nKEY="one\ntwo"');
      await see('2 keys, read as .env.');
      assert.deepEqual(await preview(), [
        ['USER', '3 characters', 'New'],
        ['KEY', '2 lines', 'New'],
      ]);
      await hand.press('Create');
      await page.getByRole('rowheader', { name: 'USER' }).waitFor();
      await page.getByRole('dialog').waitFor({ state: 'detached' });
      assert.deepEqual(await valuesOf(`${name}/a b/app`), { USER: 'ann', KEY: 'one\ntwo' });
    });

    it(`merges pasted YAML into a secret, by ${name}`, async () => {
      const hand = handOf(page);
      await page.getByRole('button', { name: 'Import keys' }).waitFor();
      await hand.press('Import keys');
      await page.getByLabel(PASTE).waitFor();
      await hand.type(PASTE, 'USER: bernadette\nPIN: 0123');
      await hand.press('Show values');
      assert.deepEqual(await preview(), [
        ['USER', 'bernadette', 'Replaced'],
        ['PIN', '0123', 'New'],
      ]);
      await hand.press('Import');
      await see('Imported 2 keys as version 2.');
      await page.getByRole('dialog').waitFor({ state: 'detached' });
      assert.deepEqual(await valuesOf(`${name}/a b/app`), { USER: 'bernadette', KEY: 'one\ntwo', PIN: '0123' });
      await assertNowhere(page, 'bernadette');
    });

    it(`destroys a version only after a confirmation, by ${name}`, async () => {
      const hand = handOf(page);
      const isDestroyed = async () => (await api('GET', `secret/metadata/${name}/a b/app`)).versions[1].destroyed;
      const colourOf = (label) =>
        page.getByRole('button', { name: label }).evaluate((button) => getComputedStyle(button).color);
      assert.notEqual(await colourOf('Destroy version 1'), await colourOf('Restore version 1'));
      await hand.press('Destroy version 1');
      await hand.press('Cancel');
      assert.equal(await isDestroyed(), false);
      await hand.press('Destroy version 1');
      await hand.press('Destroy');
      await see('Destroyed version 1.');
      await page.getByRole('dialog').waitFor({ state: 'detached' });
      assert.equal(await isDestroyed(), true);
    });

    it(`goes up to a folder and to the mount by the breadcrumb, by ${name}`, async () => {
      const hand = handOf(page);
      await api('POST', `secret/data/${name}/a bc/beside`, { data: { a: 'b' } });
      await open(`secret/secret/${name}/a b/app`);
      await page.getByRole('rowheader', { name: 'USER' }).waitFor();
      await hand.press('a b');
      await page.getByRole('heading', { name: `Secrets in ${name}/a b/` }).waitFor();
      await see(/^1 secret that you may list/);
      assert.match(await page.getByRole('rowheader').textContent(), /app$/);
      await hand.press('secret');
      await page.getByRole('rowheader', { name: 'beside' }).first().waitFor();
    });
  }

  it('imports a file from Windows, keeps markup as text, and keeps the input after a rejected save', async () => {
    const hand = HANDS.mouse(page);
    await open('secrets');
    await hand.press('Import a secret');
    await upload('broken.env', Buffer.from('A=1\nB="2'));
    await see('Line 2: the value of B has no closing quote.');
    assert.ok(await page.getByRole('button', { name: 'Create' }).isDisabled());
    await upload('app.json', Buffer.from(`\uFEFF{\r\n"${MARKUP}": "zoë",\r\n"port": 5432}\r\n`, 'utf16le'));
    await see('2 keys, read as JSON.');
    assert.deepEqual((await preview())[0], [MARKUP, '3 characters', 'New']);
    await assertNowhere(page, 'zoë');
    await hand.type('Path in secret/', 'mouse/a b/app');
    await see('A secret already exists');
    await hand.type('Path in secret/', 'windows');
    await hand.press('Create');
    await see('Created the secret');
    assert.deepEqual(await valuesOf('windows'), { [MARKUP]: 'zoë', port: 5432 });
  });

  for (const version of [1, 2])
    it(`reports a conflict instead of losing an update, in KV version ${version}`, async () => {
      const hand = HANDS.mouse(page);
      const path = version === 1 ? 'kv1/shared' : 'kv2/data/shared';
      const write = (data) => api('POST', path, version === 1 ? data : { data });
      const read = async () => (version === 1 ? api('GET', path) : (await api('GET', path)).data);
      await api('POST', `sys/mounts/kv${version}`, { type: 'kv', options: { version: String(version) } });
      await write({ a: 'old' });
      await open(`secret/kv${version}/shared`);
      await hand.press('Import keys');
      await page.getByLabel(PASTE).fill('a=mine');
      await write({ a: 'theirs', b: 'theirs' });
      await hand.press('Import');
      await see('Somebody else changed a, b while you were editing');
      assert.deepEqual(await read(), { a: 'theirs', b: 'theirs' });
      await hand.press('Import');
      await see('Imported 1 key');
      assert.deepEqual(await read(), { a: 'mine', b: 'theirs' });
    });

  it('charts the requests, errors and leases of the node, also as a table', async () => {
    const history = () => must(server, 'GET', 'sys/metrics?format=history');
    const errors = async (kind = 'client_errors') =>
      (await history()).samples.reduce((sum, sample) => sum + sample[kind], 0);
    await page.goto('about:blank');
    const errorsBefore = await errors();
    const serverErrorsBefore = await errors('server_errors');
    for (let round = 0; round < 3; round++) await call(server.url, 'GET', 'sys/mounts', { token: 'wrong' });
    assert.ok((await errors()) >= errorsBefore + 3);
    assert.equal((await call(server.url, 'GET', 'sys/health?activecode=503')).status, 503);

    assert.equal(await errors('server_errors'), serverErrorsBefore, 'a health check is not an error');
    await eventually('a lease count', async () => (await history()).samples.at(-1).leases !== null);
    await open('');
    await see(`Requests that node ${(await history()).node_id} answered since`);
    for (const name of [/^Requests: now [\d.,]+\/s/, /^5xx: .* 4xx: /, /^p99: .* peak [\d.,]+ ms/, /^Leases: now \d/])
      await page.getByRole('img', { name }).waitFor();
    await reach(page, 'Show as a table');
    await page.keyboard.press('Enter');
    await page.getByRole('columnheader', { name: 'p99' }).waitFor();
  });

  it('warns of failed checks, a failing rotation, and a certificate that was not renewed', async () => {
    await eventually('the rotation fails', async () => (await api('GET', 'sys/tasks/failing')).total === 1);
    await open('');
    await see(/Production checks: \d+ failed/);
    await see('task-failing · namespace root · auth/ldap/');
    await see('Certificate due.example.com in pki/ expires in 4 days.');
    await HANDS.keyboard(page).press('View certificates');
    await page.getByRole('heading', { name: 'Certificates', exact: true }).waitFor();
  });

  it('shows a namespace nothing of the root namespace', async () => {
    await api('POST', 'sys/namespaces/tenant', {});
    assert.deepEqual(await api('GET', 'tenant/sys/tasks/failing'), { total: 0, tasks: [] });
    await api('POST', 'tenant/sys/policies/acl/all', {
      policy: 'path "*" { capabilities = ["read", "list", "sudo"] }',
    });
    const { auth } = await must(server, 'POST', 'tenant/auth/token/create', { policies: ['all'] });
    const { page: tenant } = await openPage(browser);
    tenant.setDefaultTimeout(120_000);
    await signInByToken(tenant, `${server.url}/ui/?namespace=tenant`, auth.client_token);
    assert.equal(
      await tenant.getByRole('heading', { name: /attention/ }).textContent(),
      'Serving. Nothing needs attention.',
    );
    assert.equal(await tenant.getByText(/Last hour|could not be/).count(), 0);
    await tenant.context().close();
  });

  describe('for an operator of a namespace', () => {
    const ALL = 'path "*" { capabilities = ["read", "list", "sudo"] }';
    const SEARCH = /sys\/secrets\/search/;
    const REVIEWS = /sys\/control-group\/reviews/;
    const CONDITIONS = /sys\/conditions/;
    const CHECKS = /sys\/checks/;
    const fail = (status) => (route) => route.fulfill({ status, json: { errors: ['no'] } });
    const partial = (route) => route.fulfill({ json: { data: { keys: [] }, warnings: ['kv/ was not searched'] } });
    let operator;
    const title = () => operator.getByRole('heading', { name: /^Serving\. ./ }).textContent();
    async function load(policy, url, handler) {
      await api('POST', 'ops/sys/policies/acl/ops', { policy });
      await operator.unrouteAll();
      if (url) await operator.route(url, handler);
      await operator.reload();
    }

    before(async () => {
      await api('POST', 'sys/namespaces/ops', {});
      await api('POST', 'ops/sys/mounts/kv', { type: 'kv-v2' });
      await api('POST', 'ops/sys/auth/userpass', { type: 'userpass' });
      await api('POST', 'ops/auth/userpass/users/ann', { password: 'p', token_policies: 'ops' });
      const { auth } = await must(server, 'POST', 'ops/auth/userpass/login/ann', { password: 'p' });
      await api('POST', 'ops/sys/checks/acknowledgements/password-mfa', { reason: 'A test' });
      ({ page: operator } = await openPage(browser));
      await signInByToken(operator, `${server.url}/ui/?namespace=ops`, auth.client_token);
    });
    after(() => operator.context().close());

    for (const [name, expected, ...setup] of [
      ['complete checks', /Nothing needs/, ALL],
      ['denied conditions', /skipped/, `${ALL} path "sys/conditions" { capabilities = ["deny"] }`],
      ['a failed list of conditions', /One issue/, ALL, CONDITIONS, fail(500)],
      ['production checks without sudo', /skipped/, `${ALL} path "sys/checks" { capabilities = ["read"] }`],
      ['production checks that did not run', /One issue/, ALL, CHECKS, fail(500)],
      ['a partial search', /skipped/, ALL, SEARCH, partial],
      ['a failed search', /One issue/, ALL, SEARCH, fail(500)],
      ['a denied search', /skipped/, ALL, SEARCH, fail(403)],
      ['a hidden mount', /skipped/, `${ALL} path "kv/*" { capabilities = ["deny"] }`],
      ['a folder that is only listed', /skipped/, `${ALL} path "kv/+/prod/*" { capabilities = ["list"] }`],
      ['a failed list of reviews', /One issue/, ALL, REVIEWS, fail(500)],
      ['a denied list of reviews', /skipped/, ALL, REVIEWS, fail(403)],
    ])
      it(`has a verdict that reflects ${name}`, async () => {
        await load(...setup);
        assert.match(await title(), expected);
      });

    for (const url of [SEARCH, REVIEWS, CHECKS])
      it(`has no verdict while ${url.source} is pending`, async () => {
        const released = Promise.withResolvers();
        await load(ALL, url, (route) => released.promise.then(() => fail(500)(route)));
        const first = title();
        await operator.getByRole('heading', { name: /^Serving/ }).waitFor();
        await Promise.race([first, operator.waitForTimeout(500)]);
        released.resolve();
        assert.match(await first, /One issue/);
      });

    it('polls one list of reviews', async () => {
      const urls = new Set();
      await load(ALL, REVIEWS, (route) => urls.add(route.request().url()) && route.continue());
      await title();
      assert.equal(urls.size, 1);
    });

    it('offers what the key type of an SSH role supports', async () => {
      await api('POST', 'ops/sys/mounts/ssh', { type: 'ssh' });
      await api('POST', 'ops/ssh/roles/ca', { key_type: 'ca', allow_user_certificates: true });
      await api('POST', 'ops/ssh/roles/otp', { key_type: 'otp', default_user: 'a', cidr_list: '127.0.0.0/8' });
      await load('path "ssh/*" { capabilities = ["list", "update"] }');
      const buttons = (role) => operator.getByRole('button', { name: `: ${role} in ssh/` });
      await buttons('ca').first().waitFor();
      assert.deepEqual(await buttons('ca').allTextContents(), ['Sign a key', 'Issue']);
      assert.deepEqual(await buttons('otp').allTextContents(), ['Get an OTP']);
    });
  });

  it('offers enabled methods first, and shows a narrow token only what it may read', async () => {
    await api('POST', 'sys/policies/acl/reader', { policy: 'path "secret/*" { capabilities = ["read", "list"] }' });
    const { auth } = await must(server, 'POST', 'auth/token/create', { policies: ['reader'] });
    const { page: narrow } = await openPage(browser);
    narrow.setDefaultTimeout(120_000);
    await narrow.goto(`${server.url}/ui/`);
    const method = narrow.getByRole('combobox', { name: 'Method' });
    assert.equal(await method.inputValue(), 'ldap');
    assert.deepEqual(await method.locator('optgroup[label=Enabled] option').allTextContents(), ['Staff', 'Token']);
    const requested = [];
    narrow.on('request', (request) => requested.push(request.url()));
    await signInByToken(narrow, `${server.url}/ui/`, auth.client_token);
    await narrow.getByRole('heading', { name: 'Your secrets' }).waitFor();
    assert.equal(await narrow.getByText('Last hour').count(), 0);
    await api('POST', 'secret/data/readable', { data: { port: 1 } });
    await narrow.goto(`${server.url}/ui/secret/secret/readable`);
    await narrow.getByRole('rowheader', { name: 'port' }).waitFor();
    assert.equal(await narrow.getByRole('button', { name: /Import|Destroy|Delete/ }).count(), 0);
    assert.deepEqual(
      requested.filter((url) => /sys\/(metrics|conditions|checks|incidents)|expiring/.test(url)),
      [],
    );
    await narrow.context().close();
  });

  it('shows an exposed secret on the overview and on its page, until a new version is written', async () => {
    const hand = HANDS.keyboard(page);
    await api('POST', 'sys/audit/file', { type: 'file', options: { file_path: join(server.folder, 'audit.log') } });
    await api('POST', 'secret/data/leaked', { data: { pin: 'old' } });
    const { auth } = await must(server, 'POST', 'auth/token/create', { policies: ['reader'] });
    assert.equal((await call(server.url, 'GET', 'secret/data/leaked', { token: auth.client_token })).status, 200);
    await api('POST', 'sys/incidents/respond', { token: auth.client_token });
    await open('');
    await see('A leaked token has read secrets that were not replaced');
    await page.getByRole('region', { name: 'Exposed secrets' }).waitFor();
    await hand.press('secret/leaked');
    const mark = page.getByRole('note').filter({ hasText: 'Exposed.' });
    await mark.waitFor();
    await page.getByRole('rowheader', { name: 'pin' }).waitFor();
    await hand.press('Edit');
    await hand.type('New value of pin', 'new');
    await hand.press('Save');
    await see('Saved as version 2.');
    await mark.waitFor({ state: 'detached' });
    assert.deepEqual(complaints, []);
  });
});
