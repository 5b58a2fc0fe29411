/** A change is requested in the CLI, reviewed in the browser and collected in either, through a standby. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { Cluster, must } from '../harness/cluster.mjs';
import { coffer } from '../harness/program.mjs';
import { assertNowhere, signIn } from './person.mjs';

const held = (capability) =>
  `control_group = { factor "f" { controlled_capabilities = ["${capability}"], identity { group_names = ["leads"] } } }`;
const POLICIES = {
  ann: `path "secret/data/api" { capabilities = ["read", "update"], ${held('update')} }
    path "secret/data/prod" { capabilities = ["patch"], ${held('patch')} }
    path "secret/metadata/prod" { capabilities = ["read"] }
    path "sys/policies/acl/*" { capabilities = ["update"], ${held('update')} }
    path "auth/token/create/deploy" { capabilities = ["update"], ${held('update')} }
    path "old/*" { capabilities = ["read"], ${held('read')} }
    path "secret/data/bank" { capabilities = ["read"], ${held('read')} }`,
  bob: `path "sys/control-group/authorize" { capabilities = ["update"] }
    path "sys/policies/*" { capabilities = ["read", "update"] }
    path "secret/data/api" { capabilities = ["read"] }`,
};
const REASON = 'Größer, 100% <b>needed</b>';

let cluster;
let browser;
let url;
const logins = {};

const write = (path, body = {}) => must({ url, token: cluster.token }, 'POST', path, body);
const press = (page, name) => page.getByRole('button', { name, exact: true }).click();
const see = (page, text) => page.getByText(text).first().waitFor();
const picture = (page, name) =>
  process.env.COFFER_PICTURES && page.screenshot({ path: join(process.env.COFFER_PICTURES, `${name}.png`) });

function cli(name, ...args) {
  const env = {
    PATH: process.env.PATH,
    HOME: cluster.folder,
    VAULT_ADDR: url,
    VAULT_NAMESPACE: 'team',
    VAULT_TOKEN: logins[name].client_token,
  };
  return new Promise((resolve) => {
    execFile(coffer, args, { env }, (error, stdout, stderr) => resolve({ code: error?.code ?? 0, stdout, stderr }));
  });
}

async function request(...args) {
  const { stderr } = await cli('ann', ...args);
  const [, accessor] = /approval collect -namespace=team\/ (\S+)/.exec(stderr) ?? assert.fail(stderr);
  assert.doesNotMatch(stderr, /hvs\./);
  return accessor;
}

async function inboxOf(name) {
  const { page } = await openPage(browser);
  await page.setViewportSize({ width: 1366, height: 800 });
  await signIn(page, `${url}/ui/approvals?namespace=team`, name, 'p');
  return page;
}

before(async () => {
  browser = await openChromium();
  const storageLines = ({ id }) => `retry_join_as_non_voter = ${id !== 'node-1'}\n`;
  cluster = await Cluster.start({ nodes: 2, settings: 'ui = true\n', storageLines });
  url = cluster.nodes[1].url;
  await write('sys/namespaces/team');
  await write('team/sys/mounts/secret', { type: 'kv-v2' });
  await write('team/sys/auth/userpass', { type: 'userpass' });
  for (const name of ['api', 'bank', 'prod'])
    await write(`team/secret/data/${name}`, { data: { PORT: '80', DATABASE_URL: 'postgres://db', MODE: 'a' } });
  for (const [name, policy] of Object.entries(POLICIES)) {
    await write(`team/sys/policies/acl/${name}`, { policy });
    await write(`team/auth/userpass/users/${name}`, { password: 'p', token_policies: name });
    logins[name] = (await write(`team/auth/userpass/login/${name}`, { password: 'p' })).auth;
  }
  await write('team/identity/group', { name: 'leads', member_entity_ids: [logins.bob.entity_id] });
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

it('says in the CLI how to collect a held read, and shows reasons and keys as text', async () => {
  const read = await request('kv', 'get', '-field=PORT', 'secret/bank');
  assert.match((await cli('ann', 'approval', 'collect', read)).stderr, /needs further approval/);
  assert.equal((await cli('bob', 'approval', 'approve', read)).code, 0);
  assert.equal((await cli('ann', 'approval', 'collect', '-field=PORT', read)).stdout, '80');

  const put = await request('kv', 'put', '-reason=a\u001b[2J\nb', 'secret/api', 'PORT=81', 'X\u001bY=1');
  const { stdout } = await cli('bob', 'approval', 'show', '-show-values', put);
  assert.match(stdout, /ann \(userpass\)\nReason +a\\u001b\[2J\\nb\n[^]*PORT +changed +"80" +"81"\n"X\\u001bY" +added/);
  await cli('bob', 'approval', 'reject', '-reason=No', put);
  const all = JSON.parse((await cli('ann', 'approval', 'list', '-all', '-format=json')).stdout);
  assert.deepEqual(
    all.map(({ status, outcome }) => `${status}:${outcome.reason}`),
    ['rejected:No', 'run:'],
  );
  await request('run', '-path=secret/bank', '--', 'true');
  assert.equal((await cli('ann', 'read', '-format=json', 'secret/data/bank')).stderr, '');
});

it('prints all of a collected secret, whatever its keys are named', async () => {
  await write('team/sys/mounts/old', { type: 'kv' });
  await write('team/old/odd', { keys: ['a'], data: { a: 1 }, metadata: 'm', password: 'hunter2' });
  const read = await request('read', 'old/odd');
  await cli('bob', 'approval', 'approve', read);
  assert.match((await cli('ann', 'approval', 'collect', read)).stdout, /password +hunter2/);
  const { stderr } = await cli('ann', 'kv', 'patch', '-method=rw', 'secret/bank', 'A=1');
  assert.match(stderr, /does not resume this command/);
});

it('is reviewed and run in the browser, which outdates another request', async () => {
  await request('kv', 'put', `-reason=${REASON}`, 'secret/api', 'PORT=81', 'MODE=a', 'CACHE=on');
  const second = await request('kv', 'put', '-reason=Second try', 'secret/api', 'PORT=82');
  const [ann, bob] = [await inboxOf('ann'), await inboxOf('bob')];
  const open = (page, reason) => page.getByRole('row', { name: reason }).getByRole('link').click();
  const back = (page) =>
    page.getByRole('navigation', { name: 'Breadcrumb' }).getByRole('link', { name: 'Approvals' }).click();
  await see(bob, REASON);
  await picture(bob, 'approval-inbox');
  await open(bob, REASON);
  await see(bob, 'Keys: 1 removed, 1 changed, 1 added, 1 unchanged.');
  await assertNowhere(bob, 'postgres://db');
  await press(bob, 'Show values');
  await see(bob.getByRole('row', { name: 'DATABASE_URL Removed' }), 'postgres://db');
  await picture(bob, 'approval-review');
  await bob.setViewportSize({ width: 390, height: 800 });
  await bob.emulateMedia({ colorScheme: 'dark' });
  assert.ok(await bob.evaluate('document.documentElement.scrollWidth <= innerWidth'));
  await picture(bob, 'approval-narrow');
  await bob.route('**/sys/control-group/authorize', async (route) => {
    const response = await route.fetch();
    await route.fulfill({ response, json: { ...(await response.json()), warnings: ['An unrelated warning'] } });
  });
  await press(bob, 'Approve…');
  await press(bob, 'Approve');
  await see(bob, 'Approved. The requester can now run the request.');
  await see(bob, 'Warning: An unrelated warning.');

  await open(ann, REASON);
  await press(ann, 'Run…');
  await press(ann, 'Run');
  await see(ann, 'Saved as version 2');
  const link = ann.getByRole('link', { name: 'Open the secret' });
  assert.equal(await link.getAttribute('href'), '/ui/secret/secret/api?namespace=team');
  await picture(ann, 'approval-run');

  assert.match((await cli('bob', 'approval', 'approve', second)).stderr, /out of date/);
  await back(bob);
  await open(bob, 'Second try');
  await see(bob, 'Out of date.');
  await press(bob, 'Reject…');
  await bob.getByLabel('Reason').fill('Start from version 2');
  await press(bob, 'Reject');
  await see(bob, 'Rejected by bob (userpass).');
  await back(ann);
  await see(ann, 'Start from version 2');
  assert.deepEqual(await ann.getByRole('main').getByRole('heading').allTextContents(), ['Approvals', 'Your requests']);
});

it('shows the diff of a policy, and who gains access', async () => {
  const policy = (path) => `path "${path}" {\n  capabilities = ["read"]\n}\n`;
  await write('team/sys/policies/acl/app', { policy: policy('secret/data/app'), ttl: '1h' });
  const accessor = await request('write', '-reason=Fix a typo', 'sys/policies/acl/app', `policy=${policy('secret/*')}`);
  const { stdout } = await cli('bob', 'approval', 'show', '-show-values', accessor);
  assert.match(
    stdout,
    /\n-path "secret\/data\/app" \{\n\+path "secret\/\*" \{\n[^]*this policy alone\) +secret\/\S* +read/,
  );
  assert.match((await cli('ann', 'approval', 'show', accessor)).stdout, /\n>path[^]*Unknown who gains/);
  const bob = await inboxOf('bob');
  await bob.getByRole('row', { name: 'Fix a typo' }).getByRole('link').click();
  await see(bob.getByRole('deletion'), 'secret/data/app');
  await see(bob, 'Who gains access');
  await picture(bob, 'approval-policy');
});

it('shows the policies and the lifetime of a requested token', async () => {
  const role = { allowed_policies: 'production', renewable: false, token_explicit_max_ttl: '30m' };
  await write('team/auth/token/roles/deploy', role);
  const accessor = await request('token', 'create', '-reason=Release', '-role=deploy');
  const { stdout } = await cli('bob', 'approval', 'show', accessor);
  assert.match(stdout, /Policies +default, production\n[^]*Maximum lifetime +30m0s\nRenewable +false/);
  const bob = await inboxOf('bob');
  await bob.getByRole('row', { name: 'Release' }).getByRole('link').click();
  await see(bob, 'default, production');
  await see(bob, '30 min');
  await picture(bob, 'approval-token');
});

it('requests an outdated patch again, and records its approval with the version', async () => {
  const outdate = () => write('team/secret/data/prod', { data: { PORT: '1' } });
  const first = await request('kv', 'patch', '-reason=New proxy', 'secret/prod', 'PORT=8443');
  await outdate();
  await request('approval', 'resend', first);
  await outdate();
  const ann = await inboxOf('ann');
  await ann.getByRole('link', { name: 'Approvals 1 pending' }).waitFor();
  await picture(ann, 'approval-states');
  await ann.getByRole('row', { name: 'Out of date. You must request it again.' }).getByRole('link').click();
  await press(ann, 'Request again');
  await see(ann, 'Waiting for approval.');
  const accessor = new URL(ann.url()).searchParams.get('request');
  await cli('bob', 'approval', 'approve', accessor);
  await see(ann, 'Approved, not yet applied. You must run it by');
  await cli('ann', 'approval', 'collect', accessor);
  await see(ann, 'Applied. Approved by bob');
  await see(ann, 'PORT');
  const { stdout } = await cli('ann', 'kv', 'metadata', 'get', 'secret/prod');
  assert.match(stdout, /Version 4[^]*\napproved_by +bob \(userpass\)\n[^]*\nreason +New proxy/);
  assert.doesNotMatch(stdout, /client_name/);
  await ann.getByRole('link', { name: 'Open the secret' }).click();
  await see(ann, 'approved by bob (userpass): New proxy');
});
