/** The status of secrets sync in the CLI, the web UI, the audit log and its reports. The tests build on each other. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { Cluster, must } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { startStore } from '../sync/mocks/index.mjs';
import { signInByToken } from './person.mjs';

const PROD = 'sys/sync/destinations/gh/prod';
const VALUE = 'canary-5f1c';
const rule = (path, ...capabilities) => `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }\n`;
const DENY = rule('team/kv/data/app', 'deny');

describe('the status of secrets sync', () => {
  let cluster, browser, store, url;
  let policies = 0;

  const write = async (path, body, token = cluster.token) => (await must({ url, token }, 'POST', path, body))?.data;
  const put = (name, data = { key: VALUE }) => write(`team/kv/data/${name}`, { data });
  const set = (name, token, mount = 'team/kv') =>
    write(`${PROD}/associations/set`, { mount, secret_name: name }, token);
  const see = (page, text) => page.getByText(text).first().waitFor();
  const press = (page, name) => page.getByRole('button', { name, exact: true }).click();

  async function tokenWith(policy) {
    const name = `policy-${policies++}`;
    await write(`sys/policies/acl/${name}`, { policy });
    return (await cluster.must('POST', 'auth/token/create', { policies: [name] })).auth.client_token;
  }

  async function cli(expected, command, token) {
    const { code, stdout, stderr } = await cluster.cli(cluster.nodes[0], command.split(' '), token);
    assert.equal(code, expected, stdout + stderr);
    return stdout || stderr;
  }

  async function open(at, token = cluster.token) {
    const { page } = await openPage(browser);
    await signInByToken(page, `${url}/ui/${at}`, token);
    return page;
  }

  before(async () => {
    browser = await openChromium();
    store = await startStore('gh', { writesMax: Infinity });
    cluster = await Cluster.start({ nodes: 1, settings: 'ui = true\n' });
    [{ url }] = cluster.nodes;
    await write('sys/mounts/team/kv', { type: 'kv-v2' });
    await write('sys/audit/file', { type: 'file', options: { file_path: join(cluster.folder, 'audit.log') } });
  });
  after(async () => {
    await browser?.close();
    await cluster?.stop();
    await store?.close();
  });

  it('says how to begin, and rejects an unknown destination', async () => {
    await see(await open('sync'), 'No destinations yet.');
    assert.match(await cli(0, 'sync status'), /Nothing to sync/);
    assert.match(await cli(2, 'sync status gh/typo'), /does not exist/);
    assert.match(await cli(1, 'sync preview prod'), /TYPE\/NAME/);
  });

  it('exits with 0 only if all is readable and synced', async () => {
    await write(PROD, {
      ...store.fields,
      secret_name_template: '{{.SecretBaseName | uppercase}}_{{.SecretKey | uppercase}}',
    });
    await put('app');
    assert.match(await cli(0, 'sync preview gh/prod team/kv/app'), /team\/kv\/app +key +APP_KEY +create/);
    assert.deepEqual(store.names(), []);
    await set('app');
    assert.match(await cli(0, 'sync status'), /gh\/prod +team\/kv\/app +key +APP_KEY +SYNCED.* (root|token)/);
    assert.match(await cli(2, 'sync status', await tokenWith(rule('sys/sync/*', 'list'))), /Incomplete.*denied/);
    assert.match(await cli(2, 'sync status gh/prod', await tokenWith(rule('sys/sync/*', 'read') + DENY)), /omitted/);
    await write('sys/sync/config', { disabled: true });
    assert.match(await cli(2, 'sync status'), /^Paused: .*disabled/);
    for (const screen of ['', 'sync']) await see(await open(screen), /sync is paused/i);
    assert.match(await cli(0, 'sync preview gh/prod'), /APP_KEY +none/);
    await write('sys/sync/config', { disabled: false });
  });

  it('audits a push without a token or the value', async () => {
    const log = readFileSync(join(cluster.folder, 'audit.log'), 'utf8');
    const pushes = log
      .split('\n')
      .filter((line) => line.includes(`${PROD}/push`))
      .map((line) => JSON.parse(line));
    assert.deepEqual(
      pushes.map(({ type, auth, request }) => [type, auth?.client_token, request.data.external_name]),
      ['request', 'response'].map((type) => [type, undefined, 'APP_KEY']),
    );
    assert.equal(store.value('APP_KEY'), VALUE);
    assert.ok(!log.includes(VALUE));
    assert.match(await cli(0, `audit search -path=${PROD}/push`), /update.*gh\/prod\/push/);
    await cli(0, 'audit verify');
    await cli(0, 'policy usage default');
  });

  it('names the copies in an access review, as far as the caller may know', async () => {
    const review = rule('sys/access/who', 'read', 'sudo');
    for (const [policy, names] of [
      [rule('team/kv/data/app', 'read'), [['APP_KEY']]],
      ['', [[]]],
      [rule('sys/sync/*', 'deny'), []],
    ]) {
      const { data } = await must(
        { url, token: await tokenWith(review + policy) },
        'GET',
        'sys/access/who?path=team/kv/app',
      );
      assert.deepEqual(
        data.synced_copies.map((copy) => copy.external_names),
        names,
      );
    }
  });

  it('names the copies in usage reports, as far as the caller may know', async () => {
    const since = new Date().toISOString();
    for (const command of ['kv readers team/kv/app', `kv unread -since=${since} team/kv`])
      assert.match(await cli(2, command), /Incomplete: secrets sync[^]*team\/kv\/app +gh\/prod +APP_KEY +SYNCED/);
    for (const [policy, copies] of [
      ['', undefined],
      [rule('team/kv/metadata/*', 'list'), [{ destination: 'gh/prod', external_names: [], sync_status: 'SYNCED' }]],
    ]) {
      const token = await tokenWith(
        rule('sys/internal/audit/*', 'update', 'sudo') + rule('team/kv/data/other', 'read') + policy,
      );
      const report = await write('sys/internal/audit/secret-readers', { path: 'team/kv/app' }, token);
      assert.deepEqual([report.complete, report.synced_copies], [false, copies]);
    }
    const page = await open('secret/team/kv/app');
    await press(page, 'Readers');
    await press(page, 'Create report');
    await see(page.getByRole('region', { name: 'Synced copies' }), 'APP_KEY');
  });

  it('names the copies before a deletion, and keeps them through a move', async () => {
    for (const command of [
      'kv delete -dry-run team/kv/app',
      'kv destroy -dry-run -versions=1 team/kv/app',
      'kv metadata delete -dry-run team/kv/app',
      'delete -dry-run team/kv/data/app',
      'secrets disable -dry-run team/kv',
    ])
      assert.match(await cli(0, command), /nothing was changed[^]*APP_KEY at gh\/prod/);
    assert.match(await cli(1, 'delete team/kv/metadata/app -dry-run=true'), /-dry-run must come before/);
    assert.match(await cli(0, 'secrets move -dry-run team/kv other'), /No synced copies/);
    const page = await open('secret/team/kv/app');
    await see(page.getByRole('region', { name: 'Sync destinations' }), 'APP_KEY');
    await press(page, 'Destroy the secret');
    await see(page.getByRole('dialog'), /deletes synced copies.*APP_KEY/);
    await press(page, 'Cancel');
    await press(page, 'Move');
    await page.getByLabel('New path').fill('team/kv/renamed');
    await press(page, 'Review');
    await see(page.getByRole('dialog'), /keeps synced copies.*APP_KEY/);
    await press(page.getByRole('dialog'), 'Move');
    await page.waitForURL(/renamed/);
    await put('renamed', { key: 'changed' });
    await eventually('the same copy has the new value', () => store.value('APP_KEY') === 'changed');
    await cli(0, 'kv move team/kv/renamed team/kv/app');
    assert.deepEqual(store.names(), ['APP_KEY']);
  });

  it('names the copies of an exposed secret', async () => {
    const token = await tokenWith(rule('team/kv/*', 'read'));
    await must({ url, token }, 'GET', 'team/kv/data/app');
    assert.match(await cli(0, `incident report -exit-code ${token}`), /team\/kv\/app +gh\/prod +APP_KEY/);
    assert.match(await cli(0, `incident report -csv ${token}`), /^synced_copy,.*team\/kv\/app.*gh\/prod: APP_KEY/m);
    const denied = await tokenWith(rule('sys/incidents/report', 'update', 'sudo') + DENY);
    assert.doesNotMatch(await cli(0, `incident report ${token}`, denied), /APP_KEY/);
  });

  it('gives no all-clear, and rotates nothing, over what a leaked token set up', async () => {
    await write('sys/mounts/db', { type: 'database' });
    await write('db/import/config/pg', {
      allowed_roles: '*',
      plugin_name: 'postgresql-database-plugin',
      connection_url: store.url.replace('http', 'postgres'),
    });
    await write('db/import/static-roles/shop', {
      db_name: 'pg',
      username: 'u',
      password: VALUE,
      rotation_period: '99h',
    });
    for (const act of [
      (token) => Promise.all([set('app', token), set('static-roles/shop', token, 'db')]),
      (token) => write(PROD, store.fields, token),
    ]) {
      const token = await tokenWith(rule('*', 'read', 'update'));
      await act(token);
      await put('app', { key: `rotated-${policies}` });
      const {
        contained,
        static_roles: [role],
        still_exposed: exposed,
      } = await write('sys/incidents/respond', { token });
      assert.deepEqual([contained, role.status, role.synced_copies[0].destination], [false, 'pending', 'gh/prod']);
      assert.deepEqual(
        exposed.filter(({ remedy }) => remedy.includes('first remove')).map(({ type, status }) => `${type} ${status}`),
        ['static-role needs-review', 'request needs-review', 'secret needs-review'],
      );
    }
  });

  it('shows errors, and escapes control characters', async () => {
    store.plant('ALIEN_KEY', 'theirs');
    await put('alien');
    assert.match(await cli(2, 'sync preview gh/prod team/kv/alien'), /error .*adopt/);
    assert.match(await cli(0, 'sync preview -adopt gh/prod team/kv/alien'), /ALIEN_KEY +adopt/);
    await put('alien', { key: VALUE, 'a\u001b[2J\nforged': VALUE });
    await set('alien');
    const text = await cli(2, 'sync status');
    assert.match(text, /_ERROR .*adopt/);
    assert.match(text, /alien .*forged/);
    assert.ok(!text.includes('\u001b'));
    await see(await open(''), /gh\/prod fails for \d of its secrets/);
    await see(await open('sync'), /\d of \d copies failing/);
  });

  it('shows drift, pages and banners, also with part of the rights', async () => {
    store.secrets.delete('APP_KEY');
    await set('app');
    await eventually('the copy is restored', () => store.value('APP_KEY'));
    await write('sys/sync/config', { disabled: true });
    for (let at = 100; at < 200; at++) await put(`more${at}`).then(() => set(`more${at}`));
    const { associations } = JSON.parse(await cli(2, 'sync status -format=json'));
    assert.equal(associations.filter((row) => row.secret_name.startsWith('more')).length, 100);
    const narrow = await open('sync?destination=gh/prod', await tokenWith(rule(`${PROD}/associations`, 'read') + DENY));
    for (const text of ['are omitted', 'Secrets sync is disabled', /adopt/, 'Could not check']) await see(narrow, text);
    await cluster.must('DELETE', `${PROD}?purge=true`);
    const page = await open('sync');
    // Smaller pages save setting 500 associations.
    await page.route(/limit=500/, (route) =>
      route.continue({ url: route.request().url().replace('limit=500', 'limit=50') }),
    );
    await page.reload();
    await page.getByRole('link', { name: 'gh/prod' }).click();
    for (const text of [/^This destination is being deleted/, 'Drift: ', ' · Owner: ']) await see(page, text);
    await press(page, 'Next page');
    await see(page, 'team/kv/more160');
    await press(page, 'Previous page');
    await see(page, 'APP_KEY');
  });

  it('shows the deletion of each type of destination', async () => {
    await write('sys/sync/config', { disabled: true });
    const page = await open('sync');
    for (const type of ['aws-sm', 'azure-kv', 'gcp-sm']) {
      const [path, other] = [`sys/sync/destinations/${type}/prod`, await startStore(type)];
      await write(path, other.fields).finally(() => other.close());
      await write(`${path}/associations/set`, { mount: 'team/kv', secret_name: 'app' });
      await cluster.must('DELETE', `${path}?purge=true`);
      await page.goto(`${url}/ui/sync?destination=${type}/prod`);
      await see(page, /^This destination is being deleted/);
    }
  });
});
