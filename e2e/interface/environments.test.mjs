/** Keys by environment, for users in a namespace whose policies are ordinary ones of Vault: no `scan`, and no root. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { dirname, join } from 'node:path';
import { after, afterEach, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { must, startDevServer } from '../harness/cluster.mjs';
import { coffer } from '../harness/program.mjs';
import { HANDS } from './hands.mjs';
import { assertNowhere, beforeNextWrite, signIn } from './person.mjs';

const rule = (path, capabilities, more = '') =>
  `path "${path}" {\ncapabilities = ${JSON.stringify(capabilities.split(' '))}\n${more}\n}`;
const held = (...capabilities) => `control_group = { factor "leads" {
  controlled_capabilities = ${JSON.stringify(capabilities)}
  identity { group_names = ["leads"] } } }`;

/** A project for each kind of access to production. */
const POLICY = [
  ...['shop', 'held', 'sealed', 'patch', 'subkeys', 'hidden', 'blind', 'small', 'large'].flatMap((project) => [
    rule(`secret/metadata/${project}/*`, 'list read'),
    rule(`secret/data/${project}/*`, 'create read update'),
  ]),
  rule('secret/metadata/shop', 'list'),
  rule('secret/data/shop/prod/mail', 'read'),
  rule('secret/data/held/prod/*', 'read update', held('update')),
  rule('secret/data/sealed/prod/*', 'read update', held('read')),
  rule('secret/data/patch/prod/*', 'patch'),
  rule('secret/data/subkeys/prod/*', 'deny'),
  rule('secret/subkeys/subkeys/prod/*', 'read'),
  ...['metadata/hidden', 'data/hidden', 'metadata/blind'].map((path) => rule(`secret/${path}/prod/*`, 'deny')),
  rule('secret/data/blind/prod/*', 'patch'),
  rule('secret/metadata/listed/*', 'list'),
  rule('secret/data/listed/*', 'create read update'),
  rule('old/kv/*', 'create read update list'),
  rule('old/kv/prod/held', 'read update', held('update')),
  ...['old/kv', 'secret/data/held'].map((folder) =>
    rule(`${folder}/prod/both*`, 'read update', held('read', 'update')),
  ),
].join('\n');

const AWKWARD = '"<img src=x>":"hidden-value","__proto__":{"a":null},"big":12345678901234567890';

describe('keys by environment', () => {
  let server;
  let browser;
  let page;
  let complaints;
  let requests = [];
  const denied = [];

  const api = (method, path, body) => must(server, method, `team/${path}`, body);
  const put = (path, data) => api('POST', `secret/data/${path}`, { data });
  const stored = async (path) => (await api('GET', `secret/data/${path}`)).data.data;
  const raw = async (method, path, body) =>
    (await fetch(`${server.url}/v1/team/${path}`, { method, body, headers: { 'x-vault-token': server.token } })).text();
  const login = async (name) => (await api('POST', `auth/userpass/login/${name}`, { password: 'p' })).auth;
  const button = (name) => page.getByRole('button', { name, exact: true });
  const press = (name) => button(name).last().click();
  const see = (text) => page.getByText(text).first().waitFor();
  const loaded = () =>
    page.waitForFunction(
      () => document.querySelector('.grid-rows [role=row]') && !document.querySelector('[aria-busy=true]'),
    );
  const linesOf = async (rows) =>
    (await rows.allInnerTexts()).map((text) =>
      text
        .replaceAll(/\S+, \w+:|Compare|Reveal|Copy|just now|\d+ \w+ ago/g, '')
        .replaceAll(/\s+/g, ' ')
        .trim(),
    );
  const rows = () => linesOf(page.locator('.grid-rows [role=row]'));
  const keys = () => linesOf(page.locator('.key-table tbody tr'));
  const filters = () => page.getByRole('radiogroup', { name: 'Show' }).getByRole('radio').allTextContents();

  async function open(folder) {
    requests = [];
    await page.goto(`${server.url}/ui/secrets?namespace=team&folder=${folder}`);
    await loaded();
  }

  async function compare(name) {
    await press(`Compare keys of ${name}`);
    await page
      .getByRole('region', { name: `Keys of ${name}` })
      .getByRole('table')
      .waitFor();
  }

  /** Opens a project whose production lacks two keys. */
  async function compareProject(project) {
    await put(`${project}/dev/api`, { NEW: 'hidden-value', OBJECT: { a: 1 }, PORT: 1 });
    await put(`${project}/prod/api`, { OWN: 'x', PORT: 2 });
    await open(`secret/${project}/`);
    await compare('api');
  }

  async function preview(key) {
    await page.getByRole('checkbox', { name: `Select ${key}` }).check();
    await press('Promote selected keys');
  }

  async function approve() {
    await see('Waiting for approval');
    const [accessor] = (await api('GET', 'sys/control-group/requests?list=true')).data.keys;
    const lead = { url: server.url, token: (await login('bob')).client_token };
    await must(lead, 'POST', 'team/sys/control-group/authorize', { accessor });
  }

  before(async () => {
    browser = await openChromium();
    server = await startDevServer();
    await must(server, 'POST', 'sys/audit/file', {
      type: 'file',
      options: { file_path: join(server.folder, 'audit.log') },
    });
    await must(server, 'POST', 'sys/namespaces/team', {});
    await api('POST', 'sys/mounts/secret', { type: 'kv-v2' });
    await api('POST', 'sys/mounts/old/kv', { type: 'kv' });
    await api('POST', 'sys/auth/userpass', { type: 'userpass' });
    for (const [name, policy] of Object.entries({ ann: POLICY, bob: rule('sys/control-group/authorize', 'update') })) {
      await api('POST', `sys/policies/acl/${name}`, { policy });
      await api('POST', `auth/userpass/users/${name}`, { password: 'p', token_policies: name });
    }
    await api('POST', 'identity/group', { name: 'leads', member_entity_ids: [(await login('bob')).entity_id] });
    for (const environment of ['dev', 'staging', 'prod']) {
      const isProd = environment === 'prod';
      const data = {
        DATABASE_URL: `hidden-value-${environment}`,
        PORT: 80,
        ...(!isProd && { SENTRY_DSN: environment }),
      };
      for (const name of ['api', 'cron', 'worker', ...(isProd ? [] : ['mail', 'web'])])
        await put(`shop/${environment}/${name}`, data);
    }
    await api('DELETE', 'secret/data/shop/prod/worker');
    await api('POST', 'secret/destroy/shop/staging/cron', { versions: [1] });
    ({ page, complaints } = await openPage(browser));
    await signIn(page, `${server.url}/ui/secrets?namespace=team`, 'ann', 'p');
    page.on('request', (request) => requests.push(request.url()));
    page.on('response', (response) => {
      if (response.status() === 403 && /v1\/(secret|old)\//.test(response.url()))
        denied.push(response.request().method());
    });
  });
  afterEach(() => assert.deepEqual([...complaints.splice(0), ...denied.splice(0)], []));
  after(async () => {
    await browser?.close();
    await server?.stop();
  });

  it('shows versions and gaps without reading a value, and keeps the usage report complete', async () => {
    await open('secret/');
    assert.doesNotMatch((await filters()).join(), /Missing/);
    await page.getByRole('link', { name: 'shop/', exact: true }).click();
    await button('Add web, Production').waitFor();
    await loaded();
    assert.deepEqual(await rows(), [
      'api v1 v1 v1',
      'cron v1 v1 Destroyed v1',
      'mail Missing v1 v1',
      'web Missing Add v1 v1',
      'worker v1 Deleted v1 v1',
    ]);
    assert.deepEqual(await filters(), ['All5', 'Missing in an environment4', 'Changed this week5']);
    assert.deepEqual(
      requests.filter((url) => /\/data\/|secrets\/search/.test(url)),
      [],
    );
    assert.deepEqual((await api('POST', 'sys/internal/audit/policy-usage/ann', {})).data.gaps, []);
  });

  it('finds a key that production lacks and promotes it, by keyboard', async () => {
    const hand = HANDS.keyboard(page);
    await open('secret/shop/');
    await button('Compare keys of cron').focus();
    for (const key of ['ArrowRight', 'ArrowUp', 'ArrowLeft', 'Enter']) await page.keyboard.press(key);
    await see('3 keys: 1 missing, 1 different, 1 equal.');
    assert.deepEqual(await keys(), [
      'DATABASE_URL Different A B C',
      'PORT Equal A A A',
      'SENTRY_DSN Missing Missing Promote A B',
    ]);
    await hand.press('Promote SENTRY_DSN to Production');
    await see('as version 2, if 1 is still the latest');
    await assertNowhere(page, 'hidden-value');
    await hand.press('Promote');
    await see('3 keys: 2 different, 1 equal.');
    await page.getByRole('link', { name: /^api, Production: v2/ }).waitFor();
    assert.deepEqual(await stored('shop/prod/api'), {
      DATABASE_URL: 'hidden-value-prod',
      PORT: 80,
      SENTRY_DSN: 'staging',
    });
    await hand.press('Reveal DATABASE_URL in Staging');
    await see('hidden-value-staging');
  });

  it('suggests the keys of the other environments for a new secret', async () => {
    await open('secret/shop/');
    await press('Add web, Production');
    await page.getByRole('group', { name: 'Key 2' }).getByLabel('Value').fill('443');
    await assertNowhere(page, 'hidden-value');
    await press('Create');
    await button('Reveal PORT').waitFor();
    assert.deepEqual(await stored('shop/prod/web'), { PORT: '443' });
  });

  it('writes nothing if the source or the target has changed since the comparison', async () => {
    await open('secret/shop/');
    await compare('cron');
    await press('Promote SENTRY_DSN to Production');
    await put('shop/dev/cron', { SENTRY_DSN: 'unseen' });
    await press('Promote');
    await see('Development has changed since the comparison.');
    await press('Cancel');
    await press('Compare again');
    await button('Promote PORT to Development').waitFor();
    await press('Promote SENTRY_DSN to Production');
    await beforeNextWrite(page, () => put('shop/prod/cron', { THEIRS: 1 }));
    await press('Promote');
    await see('Production has changed since the comparison.');
    await page.unrouteAll();
    assert.deepEqual(await stored('shop/prod/cron'), { THEIRS: 1 });
  });

  it('copies exact JSON into a deleted secret, without access to metadata', async () => {
    await raw('POST', 'secret/data/listed/dev/app-10', `{"data":{${AWKWARD}}}`);
    for (const path of ['prod/app-10', 'prod/app-1/db']) await put(`listed/${path}`, { OLD: 1 });
    await api('DELETE', 'secret/data/listed/prod/app-10');
    await open('secret/listed/');
    await button('Add app-1/db, Development').waitFor();
    assert.deepEqual(await rows(), ['app-10 Deleted Listed', 'app-1/db Listed Missing Add']);
    await page.getByRole('link', { name: /^app-10, Production/ }).click();
    await see('The latest version was deleted');
    await page.getByRole('link', { name: 'All environments' }).click();
    await compare('app-10');
    await press('Select missing keys');
    await press('Promote selected keys');
    await see('its keys are not carried over');
    assert.equal(await page.locator('main img').count(), 0);
    await press('Promote');
    await see('3 keys: 3 equal.');
    assert.match(
      await raw('GET', 'secret/data/listed/prod/app-10'),
      /"__proto__":\{"a":null\},"big":12345678901234567890\}/,
    );
  });

  it('shows an environment that cannot be listed as unknown', async () => {
    await compareProject('hidden');
    assert.equal((await rows())[0], 'api Unknown v1');
    assert.equal((await filters())[1], 'Missing in an environment');
    assert.deepEqual(await keys(), ['NEW Unknown Unknown A', 'OBJECT Unknown Unknown A', 'PORT Unknown Unknown A']);
    assert.equal(await button(/^(Promote|Add)/).count(), 0);
    await page.getByRole('radio', { name: /^Missing/ }).click();
    await see('1 secret could not be checked.');
  });

  it('compares only names where only subkeys may be read', async () => {
    await compareProject('subkeys');
    assert.deepEqual(await keys(), [
      'NEW Missing Missing A',
      'OBJECT Missing Missing A',
      'OWN Missing Set, value unknown Missing',
      'PORT Unknown Set, value unknown A',
    ]);
  });

  for (const [project, promise] of Object.entries({ patch: 'if 1 is still the latest', blind: 'replaced unseen' }))
    it(`patches a target that it may not read: ${promise}`, async () => {
      await compareProject(project);
      await preview('NEW');
      await see(promise);
      const sent = page.waitForRequest((request) => request.method() === 'PATCH');
      await press('Promote');
      if (project === 'blind') {
        await see('this replaces NEW, including any change by somebody else');
        await press('Replace unseen');
      }
      assert.equal((await sent).postDataJSON().options?.cas, project === 'patch' ? 1 : undefined);
      await see('Promoted 1 key to Production as version 2.');
      await preview('OBJECT');
      await press('Promote');
      await see('A patch cannot copy');
      assert.deepEqual(await stored(`${project}/prod/api`), { NEW: 'hidden-value', OWN: 'x', PORT: 2 });
    });

  it('asks for approval to read only when told to, and promotes with that one approval', async () => {
    await compareProject('sealed');
    await see('Reading Production needs approval.');
    assert.deepEqual(denied, []);
    await press('Read Production');
    await press('Request access');
    await approve();
    await press('Open');
    await press('Promote NEW to Production');
    await press('Promote');
    await see('Promoted 1 key');
    assert.deepEqual(await stored('sealed/prod/api'), { NEW: 'hidden-value', OWN: 'x', PORT: 2 });
    assert.deepEqual(denied.splice(0), ['GET']);
  });

  it('says that a promotion under a control group is requested', async () => {
    await compareProject('held');
    await press('Promote NEW to Production');
    await see('This write needs approval.');
    await press('Promote');
    await press('Request approval');
    await approve();
    await press('Close');
    await see('Requested approval to promote 1 key to Production.');
    assert.deepEqual(await stored('held/prod/api'), { OWN: 'x', PORT: 2 });
    for (const name of ['Promote NEW to Production', 'Promote', 'Run']) await press(name);
    await see('Promoted 1 key');
    assert.equal((await stored('held/prod/api')).NEW, 'hidden-value');
    assert.ok(!denied.splice(0).includes('GET'));
  });

  it('requests no write if the target was undeleted while the reason was typed', async () => {
    await api('DELETE', 'secret/data/held/prod/api');
    await open('secret/held/');
    await compare('api');
    await preview('NEW');
    await press('Promote');
    await button('Request approval').waitFor();
    await api('POST', 'secret/undelete/held/prod/api', { versions: [2] });
    await press('Request approval');
    await see('Production has changed since the comparison.');
    assert.deepEqual(denied.splice(0), ['POST']);
  });

  it('compares and promotes in KV version 1', async () => {
    for (const path of ['dev/api', 'dev/web']) await api('POST', `old/kv/${path}`, { NEW: 'n' });
    await api('POST', 'old/kv/prod/api', { OWN: 1 });
    await open('old/kv/');
    assert.deepEqual(await filters(), ['All2', 'Missing in an environment1']);
    await compare('api');
    await preview('NEW');
    await api('POST', 'old/kv/prod/api', { OWN: 2 });
    await press('Promote');
    await see('Promoted 1 key to Production.');
    assert.deepEqual((await api('GET', 'old/kv/prod/api')).data, { NEW: 'n', OWN: 2 });
    await compare('web');
    await preview('NEW');
    await press('Promote');
    await page.getByRole('link', { name: 'web, Production: Present' }).waitFor();
  });

  it('requests no write in KV version 1 if the target changed while the reason was typed', async () => {
    await api('POST', 'old/kv/dev/held', { NEW: 'n' });
    await api('POST', 'old/kv/prod/held', { PASSWORD: 'old' });
    await open('old/kv/');
    await compare('held');
    for (const name of ['Promote NEW to Production', 'Promote']) await press(name);
    await button('Request approval').waitFor();
    await api('POST', 'old/kv/prod/held', { PASSWORD: 'rotated' });
    await press('Request approval');
    await see('Production has changed since the comparison.');
    assert.doesNotMatch(await raw('GET', 'sys/control-group/requests?list=true'), /old\/kv/);
    assert.deepEqual(denied.splice(0), ['POST']);
  });

  describe('where the read needs approval too', () => {
    const pending = () => raw('GET', 'sys/control-group/requests?list=true');

    async function approveRead() {
      await press('Request access');
      await approve();
      await press('Open');
    }

    async function startPromotion(folder, name) {
      await open(folder);
      await compare(name);
      await press('Read Production');
      await approveRead();
      for (const label of ['Promote NEW to Production', 'Promote']) await press(label);
    }

    async function startInVersion1(name) {
      await api('POST', `old/kv/dev/${name}`, { NEW: 'n' });
      await api('POST', `old/kv/prod/${name}`, { PASSWORD: 'old' });
      await startPromotion('old/kv/', name);
    }

    async function requestAfter(change) {
      await button('Request approval').waitFor();
      await change();
      await press('Request approval');
    }

    it('promotes in KV version 1 with one approval for each', async () => {
      await startInVersion1('both');
      await press('Request approval');
      await approve();
      await press('Run');
      await see('Promoted 1 key');
      assert.deepEqual((await api('GET', 'old/kv/prod/both')).data, { NEW: 'n', PASSWORD: 'old' });
      assert.deepEqual(denied.splice(0), ['GET', 'POST']);
    });

    it('requests no write over a change in KV version 1', async () => {
      await startInVersion1('both-changed');
      await requestAfter(() => api('POST', 'old/kv/prod/both-changed', { PASSWORD: 'rotated' }));
      await see('Production has changed since the comparison.');
      assert.doesNotMatch(await pending(), /both/);
      assert.deepEqual(denied.splice(0), ['GET', 'POST']);
    });

    it('requests no write that would bring back a destroyed version', async () => {
      await put('held/dev/both', { NEW: 'n' });
      await put('held/prod/both', { PASSWORD: 'leaked' });
      await startPromotion('secret/held/', 'both');
      await requestAfter(() => api('POST', 'secret/destroy/held/prod/both', { versions: [1] }));
      await see('Production has changed since the comparison.');
      assert.doesNotMatch(await pending(), /both/);
      assert.deepEqual(denied.splice(0), ['GET', 'POST']);
    });

    it('requests no write in KV version 1 if the server returns no ETag', async () => {
      await page.route('**/control-group/run', async (route) => {
        const response = await route.fetch();
        await route.fulfill({ response, headers: { ...response.headers(), 'x-coffer-etag': '' } });
      });
      await startInVersion1('both-older');
      await see('The server cannot make this write conditional');
      await page.unrouteAll();
      assert.doesNotMatch(await pending(), /both/);
      assert.deepEqual(denied.splice(0), ['GET']);
    });
  });

  it("shows a secret's keys, and a run line that works when it is pasted", async () => {
    const name = encodeURIComponent("it's $HOME, a=b");
    await put(`shop/dev/${name}`, { GREETING: 'hidden-value' });
    await api('POST', `old/kv/${name}`, { GREETING: 'hidden-value' });
    const env = {
      PATH: `${dirname(coffer)}:${process.env.PATH}`,
      HOME: server.folder,
      VAULT_ADDR: server.url,
      VAULT_TOKEN: (await login('ann')).client_token,
    };
    for (const folder of ['secret/shop/dev', 'old/kv']) {
      await page.goto(`${server.url}/ui/secret/${folder}/${name}?namespace=team`);
      await button('Reveal GREETING').waitFor();
      await assertNowhere(page, 'hidden-value');
      await page.getByLabel('Program to run').fill('printenv GREETING');
      const line = await page.getByRole('region', { name: 'Run a program' }).locator('pre').innerText();
      assert.equal(
        (await promisify(execFile)('sh', ['-c', line], { env, cwd: server.folder })).stdout,
        'hidden-value\n',
      );
    }
  });

  it('sends as many requests for 2,000 secrets as for 200', async (context) => {
    const counts = [];
    for (const [project, size] of Object.entries({ small: 200, large: 2000 })) {
      for (let first = 1000; first < 1000 + size / 2; first += 20)
        await Promise.all(Array.from({ length: 20 }, (_, at) => put(`${project}/dev/app-${first + at}`, { A: 1 })));
      await api('POST', 'sys/secrets/copy', { from: `secret/${project}/dev/`, to: `secret/${project}/prod/` });
      await open(`secret/${project}/`);
      await page.waitForLoadState('networkidle');
      counts.push(requests.filter((url) => /v1\/(sys\/)?secrets?\//.test(url)).length);
      assert.ok(requests.filter((url) => url.includes('capabilities-self')).length < 20);
    }
    context.diagnostic(`requests to the mount: ${counts.join(' and ')}`);
    assert.equal(counts[1], counts[0]);
    assert.ok(counts[1] < 60);
    assert.deepEqual(await filters(), ['All', 'Missing in an environment', 'Changed this week']);
    await page.evaluate(() => scrollTo(0, document.documentElement.scrollHeight));
    await see('100 secrets that you may list so far');
    await api('DELETE', 'secret/data/large/prod/app-1140');
    await page.getByRole('radio', { name: /^Missing/ }).click();
    await see('1 match among the first 150 secrets.');
    await page.getByRole('radio', { name: 'All' }).click();
    await page.getByLabel('Search paths and owners').fill('1999');
    await page.getByRole('link', { name: /^app-1999, Production: v1/ }).waitFor();
  });
});
