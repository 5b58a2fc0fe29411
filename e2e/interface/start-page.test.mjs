/** The start page, certificates and the sidebar, for ordinary accounts in a namespace with policies written for Vault. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { after, before, describe, it } from 'node:test';
import pg from 'pg';
import { runPostgresqlWithPasswords } from '../../libs/testing/dist/databases/index.js';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { must, startDevServer } from '../harness/cluster.mjs';
import { coffer } from '../harness/program.mjs';
import { HANDS } from './hands.mjs';
import { ACCOUNT_MENU, signIn, signInByToken } from './person.mjs';

const rules = (capabilities, paths, more = '') =>
  paths
    .split(' ')
    .map((path) => `path "${path}" {\ncapabilities = ${JSON.stringify(capabilities.split(' '))}\n${more}\n}`);
const HELD = 'control_group = { factor "leads" { identity { group_names = ["leads"] } } }';
const POLICIES = {
  default: [
    rules('read', 'auth/token/lookup-self sys/internal/ui/resultant-acl'),
    rules('update', 'sys/capabilities-self sys/leases/renew sys/control-group/request sys/wrapping/unwrap'),
  ],
  ann: [
    rules('read', 'secret/+/shop/dev/* secret/data/people/{{identity.entity.name}} old/deep/one'),
    rules('read', 'secret/data/shop/prod/api secret/metadata/shop/prod/api database/creds/prod', HELD),
    rules('read', 'database/creds/app database/creds/ci-*'),
    rules('update', 'pki/issue/web ssh/creds/bastion transit/encrypt/orders'),
    rules('update', 'pki/sign/edge', 'mfa_methods = ["phone"]'),
  ],
  bob: [rules('list', 'pki/certs'), rules('update', 'sys/control-group/authorize sys/control-group/reject pki/revoke')],
  cat: [rules('create read update delete list sudo', '*')],
};

describe('the start page', () => {
  let server;
  let browser;
  let postgresql;
  let page;
  let responses;
  const logins = {};

  const write = (path, body = {}) => must(server, 'POST', `team-a/${path}`, body);
  const urlOf = (at) => `${server.url}/ui/${at}?namespace=team-a`;
  const press = (name) => HANDS.mouse(page).press(name);
  const see = (text) => page.getByText(text).first().waitFor();
  const items = (name) => page.getByRole('region', { name }).getByRole('listitem');
  const textsOf = async (name) =>
    (await items(name).allInnerTexts()).map((text) => text.replace(/\s+/g, ' ').replace(/just now|\d+ \w+ ago/, 'AGE'));
  /** Runs the command that the page offers, as the developer. */
  const runCopied = async (variables = {}) => {
    const env = {
      ...{ PATH: `${dirname(coffer)}:${process.env.PATH}`, HOME: server.folder, ...variables },
      ...{ VAULT_ADDR: server.url, VAULT_TOKEN: logins.ann.client_token, VAULT_FORMAT: 'json' },
    };
    return JSON.parse(execFileSync('sh', ['-c', await page.locator('.copy-as .snippet').innerText()], { env })).data;
  };

  async function become(name) {
    await page?.context().close();
    ({ page } = await openPage(browser));
    await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
    await page.setViewportSize({ width: 1366, height: 800 });
    responses = [];
    page.on(
      'response',
      (response) => response.url().includes('/ui/v1/') && responses.push(`${response.status()} ${response.url()}`),
    );
    await (name === 'root'
      ? signInByToken(page, `${server.url}/ui/`, server.token)
      : signIn(page, urlOf(''), name, 'p'));
  }

  async function fillEngines() {
    for (const type of ['database', 'pki', 'ssh', 'transit']) await write(`sys/mounts/${type}`, { type });
    postgresql.run("CREATE ROLE keeper SUPERUSER LOGIN PASSWORD 'first'");
    await write('database/config/shop', {
      plugin_name: 'postgresql-database-plugin',
      connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${postgresql.port}/postgres?sslmode=disable`,
      ...{ username: 'keeper', password: 'first', allowed_roles: '*' },
    });
    const creation_statements = `CREATE ROLE "{{name}}" WITH LOGIN PASSWORD '{{password}}'`;
    for (const name of ['app', 'prod', 'ci-1', 'other'])
      await write(`database/roles/${name}`, { db_name: 'shop', default_ttl: '1h', creation_statements });
    await write('pki/root/generate/internal', {
      common_name: 'Team CA',
      key_type: 'ec',
      ttl: '480h',
      not_before_duration: '96h',
    });
    await write('pki/roles/web', { allow_any_name: true, key_type: 'ec', ttl: '72h' });
    await write('ssh/roles/bastion', { key_type: 'otp', default_user: 'deploy', cidr_list: '127.0.0.0/8' });
    await write('transit/keys/orders');
  }

  before(async () => {
    browser = await openChromium();
    server = await startDevServer();
    postgresql = await runPostgresqlWithPasswords();
    await must(server, 'POST', 'sys/namespaces/team-a', {});
    await write('sys/mounts/secret', { type: 'kv-v2' });
    await write('sys/mounts/old', { type: 'kv' });
    for (const path of ['shop/dev/api', 'shop/dev/worker', 'shop/prod/api', 'people/ann', 'people/bob'])
      await write(`secret/data/${path}`, { data: { key: 'value' } });
    await must(server, 'DELETE', 'team-a/secret/data/shop/dev/worker');
    await write('secret/metadata/shop/dev/api', { custom_metadata: { expires_at: '2020-01-01' } });
    for (const name of ['one', 'two']) await write(`old/deep/${name}`, { key: 'value' });
    await fillEngines();
    await write('identity/mfa/method/totp', { issuer: 'e2e', method_name: 'phone' });
    await write('sys/auth/userpass', { type: 'userpass' });
    for (const [name, policy] of Object.entries(POLICIES))
      await write(`sys/policies/acl/${name}`, { policy: policy.flat().join('\n') });
    for (const name of ['ann', 'bob', 'cat']) {
      await write(`auth/userpass/users/${name}`, { password: 'p', token_policies: name, token_ttl: '8h' });
      logins[name] = (await write(`auth/userpass/login/${name}`, { password: 'p' })).auth;
      await write(`identity/entity/id/${logins[name].entity_id}`, { name });
    }
    await write('identity/group', { name: 'leads', member_entity_ids: [logins.bob.entity_id] });
  });
  after(async () => {
    await browser?.close();
    await server?.stop();
    await postgresql?.program.remove();
  });

  it('finds secrets, roles and expiries without list, and causes no denial or read of a value', async (context) => {
    await become('ann');
    for (const text of ['v1, deleted', /v1, (just|\d)/, 'bastion', 'Not checked: certificates in pki/.'])
      await see(text);
    assert.deepEqual(await textsOf('Your secrets'), [
      ...['old/deep/', 'one not versioned'],
      ...['secret/shop/prod/ Compare', 'api Needs approval version unknown'],
      ...['secret/people/', 'ann version unknown'],
      ...['secret/shop/dev/ Compare', 'api v1, AGE', 'worker v1, deleted'],
    ]);
    assert.deepEqual(await textsOf('Credentials and certificates'), [
      'app Database user from database/ Generate',
      'prod Database user from database/ Needs approval Generate',
      'edge Certificate from pki/ Needs MFA Sign a CSR',
      'web Certificate from pki/ Issue',
      'bastion SSH access from ssh/ Get an OTP',
      'Roles named ci-* Database user from database/ Generate',
    ]);
    assert.match(
      (await textsOf('Expiring soon')).join(),
      /^secret\/shop\/dev\/api Secret expired,Your token .*,Team CA CA in 20 days$/,
    );
    assert.deepEqual(
      responses.filter((line) => /^403|\/(data|creds|old)\//.test(line)),
      [],
    );
    context.diagnostic(`${responses.length} requests`);
  });

  it('gives a database user in one step, with its command, and renews it after a reload', async () => {
    await press('Generate: app in database/');
    const copied = async (name) => {
      await press(`Copy ${name}`);
      await see(`Copied ${name}`);
      return page.evaluate(() => navigator.clipboard.readText());
    };
    const [user, password] = [await copied('username'), await copied('password')];
    const client = new pg.Client({ host: '127.0.0.1', port: postgresql.port, database: 'postgres', user, password });
    await client.connect();
    await client.end();
    assert.equal(responses.filter((line) => line.includes('/creds/')).length, 1);
    assert.match((await runCopied()).username, /-app-/);
    const lease_id = await page.getByText(/^database\/creds\/app\//).textContent();
    const renewals = new Set([null]);
    for (const name of ['the lease', 'team-a/database/creds/app']) {
      await press(`Renew ${name}`);
      await see('Lease renewed for');
      renewals.add((await write('sys/leases/lookup', { lease_id })).data.last_renewal);
      await page.reload();
    }
    assert.equal(renewals.size, 3);
  });

  it('asks for the name behind a wildcard, and for the fields of other engines', async () => {
    await press('Generate: Roles named ci-* in database/');
    await page.getByLabel('Name of the role').fill('ci-1');
    await press('Generate');
    await see(/-ci-1-/);
    await press('Clear it now');
    await press('Get an OTP: bastion in ssh/');
    await page.getByLabel(/^IP/).fill('127.0.0.1');
    await press('Get an OTP');
    assert.equal((await runCopied()).username, 'deploy');
  });

  it('offers commands on engine pages that the same token may run', async () => {
    await page.goto(urlOf('engine/database'));
    await press('Generate credentials for app');
    assert.match((await runCopied()).username, /-app-/);
    await page.goto(urlOf('engine/transit'));
    const { ciphertext } = await runCopied({ PLAINTEXT: "it's $5" });
    assert.equal(atob((await write('transit/decrypt/orders', { ciphertext })).data.plaintext), "it's $5");
  });

  it('issues a certificate to who may not list any', async () => {
    await press('Certificates');
    await see('You may not list the certificates in pki/.');
    await press('Issue: web in pki/');
    await page.getByLabel(/^Common name/).fill('shop.example.com');
    await press('Issue');
    await see('Issued for shop.example.com');
    assert.equal(new X509Certificate((await runCopied()).certificate).subject, 'CN=shop.example.com');
  });

  it('counts a request only for its approver, and shows the outcome', async () => {
    const as = (name) => ({ url: server.url, token: logins[name].client_token });
    const { accessor } = (await must(as('ann'), 'GET', 'team-a/secret/data/shop/prod/api')).wrap_info;
    await must(as('bob'), 'POST', 'team-a/sys/control-group/reject', { accessor });
    await press('Overview');
    await press('Generate: prod in database/');
    await press('Request access');
    await see('Waiting for approval.');
    await page.reload();
    await items('Your requests')
      .filter({ hasText: /shop\/prod\/api.*Rejected/ })
      .waitFor();
    assert.equal(await page.locator('.pending-count').count(), 0);
    await become('bob');
    await page.getByRole('link', { name: 'Approvals 1 pending' }).waitFor();
    await items('Waiting for your review')
      .filter({ hasText: /database\/creds\/prod.*ann/ })
      .waitFor();
    await see('Ask an administrator for access');
  });

  it('lists, saves and revokes certificates with list on certs alone', async () => {
    const { data } = await write('pki/issue/web', { common_name: 'old.example.com', ip_sans: '127.0.0.1' });
    await press('Certificates');
    await press('old.example.com');
    await see('old.example.com, 127.0.0.1');
    const [download] = await Promise.all([page.waitForEvent('download'), press('Save PEM')]);
    assert.equal(readFileSync(await download.path(), 'utf8').trim(), data.certificate);
    await press(/^Revoke old/);
    await press('Revoke');
    await page.getByRole('rowheader', { name: 'old.example.com' }).waitFor({ state: 'detached' });
    assert.deepEqual((await must(server, 'GET', 'team-a/pki/certs/revoked?list=true')).data.keys, [data.serial_number]);
    assert.deepEqual(
      responses.filter((line) => line.startsWith('403')),
      [],
    );
  });

  it('shows expiring certificates with list on certs alone', async () => {
    await write('pki/roles/aged', { allow_any_name: true, key_type: 'ec', ttl: '2h', not_before_duration: '72h' });
    await write('pki/issue/aged', { common_name: 'due.example.com' });
    await page.goto(urlOf(''));
    await items('Expiring soon').filter({ hasText: 'due.example.com' }).waitFor();
  });

  it('reads the metadata of only the shown secrets for an administrator, and checks the rest on request', async () => {
    for (let round = 0; round < 10; round++)
      await Promise.all(
        Array.from({ length: 50 }, (_, at) => write(`secret/data/many/${round}-${at}`, { data: { a: 'b' } })),
      );
    await write('secret/metadata/many/0-0', { custom_metadata: { expires_at: '2020-01-01' } });
    await become('cat');
    await see('Expired secrets are listed below.');
    for (const text of ['This covers the namespace team-a', 'Write a policy', '8 of at least 500 secrets.'])
      await see(text);
    await press('Check all secrets');
    await items('Expiring soon').filter({ hasText: 'secret/shop/dev/api' }).waitFor();
    assert.ok(responses.filter((line) => line.includes('/metadata/')).length <= 8);
  });

  it("finds a developer's own folder behind many secrets that she may only list", async () => {
    await write('sys/policies/acl/ann', {
      policy: [rules('list', 'secret/metadata/*'), rules('read', 'secret/data/shop/dev/*')].join('\n'),
    });
    await become('ann');
    await see('View all');
    assert.deepEqual((await textsOf('Your secrets')).slice(0, 3), ['secret/shop/dev/ Compare', 'api', 'worker']);
  });

  it('fits the whole navigation of a root token, and locks by keyboard', async () => {
    await must(server, 'POST', 'sys/mounts/pki', { type: 'pki' });
    await become('root');
    // Raft adds two entries.
    await page.route('**/sys/seal-status', async (route) =>
      route.fulfill({ json: { ...(await must(server, 'GET', 'sys/seal-status')), storage_type: 'raft' } }),
    );
    await page.reload();
    for (const text of ['Snapshots', 'Certificates'])
      await page.getByRole('link', { name: text, exact: true }).waitFor();
    await see('Add a secret or a .env file');
    const navigation = page.getByRole('navigation', { name: 'Main' });
    assert.equal(await navigation.evaluate((nav) => nav.scrollHeight - nav.clientHeight), 0);
    await HANDS.keyboard(page).press(ACCOUNT_MENU);
    await HANDS.keyboard(page).press('Lock');
    await navigation.waitFor({ state: 'detached' });
  });
});
