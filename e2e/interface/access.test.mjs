/** Access review and removal in the web UI, and the review at the command line, with the manual's policies. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, before, describe, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { Cluster, call } from '../harness/cluster.mjs';
import { root } from '../harness/program.mjs';
import { HANDS } from './hands.mjs';
import { signInByToken } from './person.mjs';

const manual = (name) => readFileSync(join(root, `docs/operations/${name}.md`), 'utf8');
const printedPolicy = (name) => /```hcl\n([^]*?)```/.exec(manual(name))[1];
const HOSTILE = '=1+1,"<img src=x onerror=alert(1)>&#é';
const POLICIES = {
  reviewer: printedPolicy('access-review'),
  offboarder: printedPolicy('offboarding'),
  admin: 'path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }',
  viewer: 'path "identity/*" { capabilities = ["read", "list"] }\npath "sys/access/*" { capabilities = ["read"] }',
  entities: 'path "identity/entity/id/*" { capabilities = ["read"] }',
  deploy: 'path "secret/data/shop/prod" { capabilities = ["read"] }',
  legacy: `${'\n'.repeat(150)}path "old/*" { capabilities = ["read"] }`,
  helpdesk: 'path "auth/userpass/users/+/password" { capabilities = ["update"] }',
  shop: `path "secret/data/shop/dev" { capabilities = ["read", "update"] }
path "secret/data/shop/prod" {
  capabilities = ["patch"]
  control_group { factor "leads" { identity { group_names = ["leads"] } } }
}`,
};

describe('access review', () => {
  let cluster, browser, url, page, complaints, reviewer;

  const post = (path, body) => cluster.must('POST', path, body);
  const tokenWith = async (...policies) => (await post('auth/token/create', { policies })).auth.client_token;
  const isValid = async (token) => (await call(url, 'GET', 'auth/token/lookup-self', { token })).status === 200;
  const cli = (args, token = reviewer) => cluster.cli(cluster.nodes[0], ['access', ...args], token);
  const see = (text) => page.getByText(text).filter({ visible: true }).first().waitFor();
  const press = (name) => HANDS.mouse(page).press(name);
  const rows = (name, hasText) => page.getByRole('region', { name }).locator('tbody tr').filter({ hasText });

  async function user(name, ...policies) {
    await post(`auth/userpass/users/${name}`, { password: 'password', token_policies: policies });
    const { auth } = await post(`auth/userpass/login/${name}`, { password: 'password' });
    assert.ok(await isValid(auth.client_token));
    return { token: auth.client_token, id: auth.entity_id };
  }

  async function open(at, token = cluster.token) {
    await page?.context().close();
    ({ page, complaints } = await openPage(browser));
    await signInByToken(page, `${url}/ui/${at}`, token);
  }

  async function download(button) {
    const [file] = await Promise.all([page.waitForEvent('download'), press(button)]);
    return readFileSync(await file.path(), 'utf8');
  }

  before(async () => {
    browser = await openChromium();
    cluster = await Cluster.start({ nodes: 1, settings: 'ui = true\n' });
    [{ url }] = cluster.nodes;
    await post('sys/audit/file', { type: 'file', options: { file_path: join(cluster.folder, 'audit.log') } });
    await post('sys/mounts/secret', { type: 'kv-v2' });
    await post('sys/mounts/old', { type: 'kv' });
    for (const type of ['userpass', 'approle']) await post(`sys/auth/${type}`, { type });
    for (const [name, policy] of Object.entries(POLICIES)) await post(`sys/policies/acl/${name}`, { policy });
    for (const path of ['secret/data/shop/prod', 'old/db']) await post(path, { data: { key: 'canary-3d' } });
    await post('auth/approle/role/ci', { token_policies: 'deploy' });
    await post('identity/group', { name: 'devs', policies: 'shop', member_entity_ids: (await user('ann')).id });
    await user('bob', 'helpdesk');
    await post('identity/group', { name: HOSTILE, policies: 'legacy', member_entity_ids: (await user('eve')).id });
    reviewer = await tokenWith('reviewer');
  });
  afterEach(() => assert.deepEqual(complaints ?? [], []));
  after(async () => {
    await browser?.close();
    await cluster?.stop();
  });

  it('prints what the manual shows', async () => {
    const lines = (text) =>
      text
        .replaceAll(/\d{4}-\d\d-\d\d/g, 'DATE')
        .replaceAll(/ +/g, ' ')
        .split('\n');
    const examples = [...manual('access-review').matchAll(/^\$ coffer access (.*)\n([^]*?)```/gm)];
    assert.equal(examples.length, 2);
    for (const [, command, shown] of examples) {
      const { code, stdout, stderr } = await cli(command.split(' '));
      assert.equal(code, 0, stderr);
      for (const line of lines(shown)) assert.ok(line === '…' || lines(stdout).includes(line), `${line}\n${stdout}`);
    }
  });

  it('exports at the command line, with what is unknown', async () => {
    const report = JSON.parse((await cli(['who', '-format=json', '-capability=read', 'secret/data/shop/prod'])).stdout);
    assert.deepEqual(
      report.rows.map(({ name }) => name),
      ['approle/ci', 'token/root'],
    );
    assert.match(report.unknown.join(), /Batch tokens/);
    assert.match(
      (await cli(['of', '-format=yaml', '-path=old/db', 'userpass/eve'])).stdout,
      /path: old\/db[^]*^unknown:/m,
    );
    assert.match((await cli(['who', '-csv', 'old/db'])).stdout, /^access,group,"group\/=1\+1,""<img[^]*^unknown,/m);
    const denied = await cli(['who', 'old/db'], await tokenWith('viewer'));
    assert.equal(denied.code, 2);
    assert.match(denied.stderr, /needs "read" and "sudo" on sys\/access\/who/);
  });

  it('reviews a path and a role by keyboard, filters and exports', async () => {
    await open('why', reviewer);
    const hand = HANDS.keyboard(page);
    await hand.press('Access review');
    await hand.type('Secret or API path', 'secret/shop/prod');
    await hand.press('Review');
    await rows('Clients', /userpass\/ann.*approval by 1 of leads.*shop, line 2.*group devs/).waitFor();
    await rows('Could grant themselves access', 'userpass/bob').waitFor();
    await see('Batch tokens are not stored');
    await hand.press('No use recorded in 30 days');
    await rows('Clients', 'userpass/ann').waitFor({ state: 'detached' });
    await rows('Clients', /approle\/ci.*No live token/).waitFor();
    for (const format of ['JSON', 'CSV'])
      assert.match(await download(`Export ${format}`), /userpass\/ann[^]*Batch tokens/);
    await hand.press('approle/ci');
    await rows('Paths', /secret\/data\/shop\/prod.*deploy, line 1/).waitFor();
    assert.equal(await page.getByRole('link', { name: 'Remove access' }).count(), 0);
    await hand.type('User, role, entity or group', 'userpass/nobody');
    await hand.press('Review');
    await page
      .getByRole('alert')
      .getByText(/has this name/)
      .waitFor();
  });

  it('has a tab on secrets, whose links lead to the group and the line', async () => {
    await open('secret/secret/shop/prod');
    await press('Access');
    await rows('Clients', 'approle/ci').waitFor();
    await rows('Secrets below it', 'secret/data/shop/prod/*').waitFor();
    await rows('Related paths', 'secret/destroy/shop/prod').first().waitFor();
    await page.goto(`${url}/ui/secret/secret/data/shop/prod#access`);
    await rows('Clients', 'token/root').waitFor();
    assert.equal(await rows('Clients', 'approle/ci').count(), 0, 'a secret in a folder "data" is another secret');
    await page.goto(`${url}/ui/secret/old/db#access`);
    await press(HOSTILE);
    await see(`for group/${HOSTILE}.`);
    await page.goBack();
    await press(`group/${HOSTILE}`);
    await see(`for group/${HOSTILE}.`);
    await press('legacy, line 151');
    await page.locator('.cm-lineNumbers .fresh', { hasText: '151' }).waitFor();
  });

  it('keeps the namespace of each link', async () => {
    await post('sys/namespaces/team', {});
    await post('team/sys/policies/acl/own', { policy: POLICIES.deploy });
    await post('team/identity/group', { name: 'own', policies: 'own' });
    await open('why');
    await page.goto(`${url}/ui/access?path=secret/data/shop/prod&namespace=team`);
    await rows('Clients', /token\/root.*in namespace root/).waitFor();
    await page.goto(`${url}/ui/access?path=team/secret/data/shop/prod`);
    await press('own, line 1');
    await page.waitForURL(/policies\/own\?.*namespace=team/);
    await see('secret/data/shop/prod');
  });

  it('shows a failure, and then finds one of 10,000 rows', async () => {
    const { data } = await cluster.must('GET', 'sys/access/who?path=old/db');
    const many = Array.from({ length: 10_000 }, (_, at) => ({ ...data.rows[0], name: `userpass/u${at}` }));
    let response = { status: 500, json: { errors: ['storage failed'] } };
    await open('why', reviewer);
    await page.route(/sys\/access\/who/, (route) => route.fulfill(response));
    await page.goto(`${url}/ui/access?path=old/db`);
    await see('storage failed');
    response = { json: { data: { ...data, rows: many } } };
    await press('Try again');
    await see('50 of 10,000');
    await page.getByLabel('Filter rows').fill('u9999');
    await rows('Clients', 'userpass/u9999').waitFor();
    assert.equal(await rows('Clients').count(), 1);
  });

  it('never shows an administrator as having no policies', async () => {
    const { id } = await user('boss', 'admin');
    await open(`identity?entity=${id}`, await tokenWith('viewer'));
    await see(/may grant much more. Seeing them needs read and sudo/);
    assert.equal(
      await page
        .getByText('No policies')
        .or(page.getByRole('radio', { name: 'Access' }))
        .count(),
      0,
    );
    await page.goto(`${url}/ui/access?name=userpass/boss`);
    await see('needs the read and sudo capabilities on sys/access/of');
    await open(`identity?entity=${id}`, await tokenWith('viewer', 'reviewer'));
    await press('Show login policies');
    await rows('Effective policies', /admin.*userpass\/boss/).waitFor();
    await press('Access');
    await rows('Paths', /^\*.*sudo.*admin, line 1/).waitFor();
  });

  it('previews a removal, and ends service credentials only when asked', async () => {
    const { token, id } = await user('leaver', 'admin');
    await post(`identity/entity/id/${id}`, { name: HOSTILE });
    await call(url, 'GET', 'secret/data/shop/prod', { token });
    const { data } = (await call(url, 'POST', 'auth/approle/role/ci/secret-id', { token, body: {} })).body;
    const body = { ...(await cluster.must('GET', 'auth/approle/role/ci/role-id')).data, secret_id: data.secret_id };
    const logsIn = async () => (await call(url, 'POST', 'auth/approle/login', { body })).status === 200;
    await open(`identity?entity=${id}`, await tokenWith('entities', 'offboarder'));
    await press('Remove access');
    await rows('Personal access', /^User.*leaver.*To be removed/).waitFor();
    await press('Remove access…');
    assert.ok(await isValid(token));
    await press('Remove access');
    await see(/Removed the access of .* Left to review/);
    await rows('Secrets to replace', 'secret/shop/prod').waitFor();
    assert.deepEqual([await isValid(token), await logsIn()], [false, true]);
    await page.reload();
    await press('Also remove what they set up for services');
    await rows('Set up for services', /Secret ID.*To be removed/).waitFor();
    await press('Remove access…');
    await press('Remove access');
    await rows('Set up for services', /Secret ID.*Removed/).waitFor();
    assert.equal(await logsIn(), false);
  });

  it('does not call a failed removal a success', async () => {
    await user('stayer');
    await post('sys/policies/acl/narrow', { policy: 'path "sys/access/remove" { capabilities = ["update", "sudo"] }' });
    await open('access/remove?name=userpass/stayer', await tokenWith('narrow'));
    await press('Remove access…');
    await press('Remove access');
    await see('may still have access');
    await rows('Personal access', /^Tokenstayer.*Failed/).waitFor();
  });

  it('does not claim a removal that another site has not confirmed', async () => {
    await user('remote');
    const { data } = await post('sys/access/remove', { name: 'userpass/remote' });
    const json = { data: { ...data, dry_run: false, removed: true } };
    const warning = 'site b has not confirmed';
    for (const response of [
      { json: { data: { ...json.data, removed: false, unknown: [warning] } } },
      { status: 503, json: { ...json, errors: [warning] } },
    ]) {
      await open('access/remove?name=userpass/remote');
      await press('Remove access…');
      await page.route(/v1\/sys\/access\/remove/, (route) => route.fulfill(response));
      await press('Remove access');
      await see('may still have access');
      await page.getByRole('listitem').getByText(warning).waitFor();
    }
  });

  it('asks again before removing oneself, and saves the result', async () => {
    const { token } = await user('self', 'offboarder');
    await open('access/remove?name=userpass/self', token);
    await press('Remove access…');
    assert.ok(await page.getByRole('dialog').getByRole('button', { name: 'Remove access' }).isDisabled());
    await press(/End my own access/);
    assert.equal(JSON.parse(await download('Remove access')).removed, true);
    assert.equal(await isValid(token), false);
  });

  it('names the entity that remains after deleting a user', async () => {
    const { id } = await user('half');
    await open('engine/auth/userpass/');
    await press('Delete user half');
    await press('Delete');
    await page.getByRole('alert').getByText(`access remove ${id}`).waitFor();
  });
});
