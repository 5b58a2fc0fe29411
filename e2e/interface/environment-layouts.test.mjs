/** The CLI and the web UI on the same secrets, for a developer who may not read production. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { after, afterEach, before, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { must, startDevServer } from '../harness/cluster.mjs';
import { coffer } from '../harness/program.mjs';
import { assertNowhere, signIn } from './person.mjs';

const ELSEWHERE = /LINK in \S+ refers to \$\{secret\/shop\/lab#HOST\}, which points to another environment/;
const UNRESOLVED = /URL in \S+ refers to \$\{DB\}, which would not resolve/;

let server;
let browser;
let page;
let complaints;
const tokens = {};

function cli(user, line, { input, code = 0 } = {}) {
  const env = { PATH: process.env.PATH, HOME: server.folder, VAULT_ADDR: server.url, VAULT_TOKEN: tokens[user] };
  const { status, stdout, stderr } = spawnSync(coffer, line.split(' '), { env, input, cwd: server.folder });
  assert.equal(status, code, `${line}: ${stderr}`);
  return `${stdout}${stderr}`;
}

const put = (path, data) => must(server, 'POST', `secret/data/${path}`, { data });
const stored = async (path) => (await must(server, 'GET', `secret/data/${path}`)).data.data;
const as = (user, ...request) => must({ url: server.url, token: tokens[user] }, ...request);
const press = (name) => page.getByRole('button', { name, exact: true }).last().click();
const see = (text) => page.getByText(text).first().waitFor();
const open = (folder) => page.goto(`${server.url}/ui/secrets?folder=${folder}`);
const headings = async () => (await page.locator('.grid-head [role=columnheader]').allTextContents()).slice(2);

async function approveAll() {
  const { keys } = (await must(server, 'GET', 'sys/control-group/requests?list=true')).data;
  for (const accessor of keys) await as('approver', 'POST', 'sys/control-group/authorize', { accessor });
  return keys;
}

before(async () => {
  browser = await openChromium();
  server = await startDevServer();
  tokens.root = server.token;
  await must(server, 'POST', 'sys/auth/userpass', { type: 'userpass' });
  const policy = 'path "secret/+/blog/*" { capabilities = ["read", "list", "create", "update"] }';
  await must(server, 'POST', 'sys/policies/acl/blog', { policy });
  cli('root', 'project create -environments=lab,trial,customers -protect=customers shop');
  for (const role of ['developer', 'approver']) {
    await must(server, 'POST', `auth/userpass/users/${role}`, { password: 'p', token_policies: 'blog' });
    cli('root', `project add -role=${role} shop userpass/${role}`);
    tokens[role] = (await must(server, 'POST', `auth/userpass/login/${role}`, { password: 'p' })).auth.client_token;
  }
  const input = 'HOST=hunter2\nDB=shop\nURL=hunter2/${DB}\nLINK=${secret/shop/lab#HOST}';
  for (const name of ['lab', 'trial']) cli('developer', `kv import secret/shop/${name} -`, { input });
  ({ page, complaints } = await openPage(browser));
  await signIn(page, `${server.url}/ui/secrets`, 'developer', 'p');
});
afterEach(() => assert.deepEqual(complaints.splice(0), []));
after(async () => {
  await browser?.close();
  await server?.stop();
});

it('guesses environments that are secrets, folders or both', async () => {
  for (const path of ['dev', 'stg', 'prod-eu', 'dev/api', 'notes']) await put(`blog/${path}`, { A: path, B: 'b' });
  assert.match(cli('developer', 'kv diff -recursive=false secret/blog/dev secret/blog/stg'), /differ: 1 of 2/);
  await open('secret/');
  await page.getByRole('link', { name: 'blog/', exact: true }).click();
  await see('2 keys: 1 different, 1 equal.');
  assert.deepEqual(await headings(), ['prod-eu', 'Staging', 'Development', 'No environment']);
});

it('warns before a promotion hides a folder', async () => {
  for (const path of ['dev', 'staging/db']) await put(`blog/web/${path}`, { A: 'a' });
  await open('secret/blog/web/');
  await press('Promote A to Staging');
  await see('has the name of a folder');
  await press('Cancel');
});

it('compares and promotes any secrets', async () => {
  await page.getByRole('link', { name: 'Compare secrets' }).click();
  for (const path of ['secret/shop/lab', 'secret/blog/notes']) {
    await page.getByLabel('Path of a secret').fill(path);
    await press('Add');
  }
  await press('Promote DB to secret/blog/notes');
  await press('Promote');
  await see('6 keys: 5 missing, 1 equal.');
  assert.deepEqual(await stored('blog/notes'), { A: 'notes', B: 'b', DB: 'shop' });
});

for (const [state, method, route, kept] of [
  ['missing', 'DELETE', 'metadata', {}],
  ['deleted', 'DELETE', 'data', {}],
  ['unreadable', 'POST', 'data', { HOST: 'own' }],
])
  it(`proposes the same change in both clients if production is ${state}`, async () => {
    const reset = () => must(server, method, `secret/${route}/shop/customers`, kept.HOST && { data: kept });
    const expected = { ...kept, LINK: '${secret/shop/lab#HOST}', URL: 'hunter2/${DB}' };
    await reset();
    const line = 'kv promote -reason=Launch -keys=LINK,URL secret/shop/trial secret/shop/customers';
    const output = cli('developer', line, { code: 2 });
    for (const warning of [ELSEWHERE, UNRESOLVED]) assert.match(output, warning);
    cli('developer', `approval collect ${(await approveAll())[0]}`);
    assert.deepEqual(await stored('shop/customers'), expected);

    await reset();
    await open('secret/shop/');
    for (const key of ['LINK', 'URL']) await page.getByRole('checkbox', { name: `Select ${key}` }).check();
    await press('Promote selected keys');
    for (const warning of [ELSEWHERE, UNRESOLVED]) await page.getByRole('dialog').getByText(warning).waitFor();
    await assertNowhere(page, 'hunter2');
    await press('Promote');
    await page.getByLabel(/^Reason/).fill('Launch');
    await press('Request approval');
    await see('Waiting for approval');
    await approveAll();
    await press('Run');
    await see('Promoted 2 keys to customers');
    assert.deepEqual(await stored('shop/customers'), expected);
  });

it("shows a project's environments, with unreadable values as unknown", async () => {
  assert.match(cli('developer', 'kv diff secret/shop/lab secret/shop/customers'), /1 of 4, and 3 unknown/);
  await open('secret/shop/');
  await see('4 keys: 1 missing, 3 unknown.');
  await see(ELSEWHERE);
  assert.deepEqual(await headings(), ['lab', 'trial', 'customers']);
  await page.getByRole('link', { name: /^shop, trial/ }).click();
  await page
    .getByRole('navigation', { name: 'Environments' })
    .getByRole('link', { name: /^Protected: ?customers/ })
    .waitFor();
});

it('makes one request for each secret of a folder', async () => {
  for (const name of ['api', 'web']) await put(`shop/lab/${name}`, { PORT: name });
  cli('developer', 'kv promote -recursive -keys=PORT secret/shop/lab secret/shop/customers', { code: 2 });
  cli('developer', 'kv patch -create -reason=New secret/shop/customers/cron PORT=cron', { code: 2 });
  for (const accessor of await approveAll()) cli('developer', `approval collect ${accessor}`);
  for (const name of ['api', 'web', 'cron']) assert.deepEqual(await stored(`shop/customers/${name}`), { PORT: name });
});
