/** A developer with a narrow token in a namespace, in two tabs, with an approver in a second browser. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { codeOf } from '../harness/authenticator.mjs';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { call, must, startDevServer } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { assertNowhere, chooseInAccountMenu, signIn, signInByToken } from './person.mjs';

const HELD = 'control_group = { factor "leads" { identity { group_names = ["managers"] } } }';
const POLICIES = {
  ann: `
    path "secret/data/dev" { capabilities = ["read"] }
    path "secret/data/prod" { capabilities = ["read", "patch"], ${HELD} }
    path "secret/data/shop" { capabilities = ["read", "update"], ${HELD} }
    path "secret/subkeys/audit" { capabilities = ["read"], ${HELD} }
    path "secret/data/bank" { capabilities = ["read"], mfa_methods = ["phone"] }
    path "ssh/creds/app" { capabilities = ["update"] }
    path "auth/userpass/users/ann/password" { capabilities = ["update"] }
    path "identity/mfa/method/" { capabilities = ["list"] }
    path "identity/mfa/method/totp/generate" { capabilities = ["update"] }`,
  bob: `
    path "sys/control-group/requests/" { capabilities = ["list"] }
    path "sys/control-group/authorize" { capabilities = ["update"] }`,
};

describe('a developer in a namespace', () => {
  let server;
  let browser;
  let ann;
  let bob;

  const write = (path, body = {}) => must(server, 'POST', `team/${path}`, body);
  const list = async (path) =>
    (await call(server.url, 'GET', `team/${path}?list=true`, { token: server.token })).body.data?.keys ?? [];
  const urlOf = (page, namespace = 'team') => `${server.url}/ui/${page}?namespace=${namespace}`;
  const press = (page, name) => page.getByRole('button', { name, exact: true }).click();
  const see = (page, text) => page.getByText(text).first().waitFor();

  async function decide(verb) {
    await bob.goto(urlOf('approvals'));
    await bob.getByRole('region', { name: 'To review' }).getByRole('link').click();
    await press(bob, `${verb}…`);
    await press(bob, verb);
    await bob.getByRole('dialog').waitFor({ state: 'detached' });
  }

  async function reveal(page, value) {
    await press(page, 'Reveal key');
    await see(page, value);
  }

  async function generateCredentials() {
    await ann.goto(`${urlOf('engine/ssh')}&at=creds/{role}&name=app`);
    await ann.getByLabel(/^IP/).fill('127.0.0.1');
    await press(ann, 'Write');
    await see(ann, /Expires in .*, when your token expires/);
  }

  before(async () => {
    browser = await openChromium();
    server = await startDevServer();
    await must(server, 'POST', 'secret/data/dev', { data: { key: 'value-of-root' } });
    await must(server, 'POST', 'sys/namespaces/team', {});
    await write('sys/mounts/secret', { type: 'kv-v2' });
    for (const name of ['dev', 'prod', 'shop', 'audit', 'bank'])
      await write(`secret/data/${name}`, { data: { key: `value-of-${name}` } });
    await write('sys/mounts/ssh', { type: 'ssh' });
    await write('ssh/roles/app', { key_type: 'otp', default_user: 'a', cidr_list: '127.0.0.0/8' });
    await write('identity/mfa/method/totp', { issuer: 'e2e', method_name: 'phone', period: 300 });
    await write('sys/auth/userpass', { type: 'userpass' });
    for (const [name, policy] of Object.entries(POLICIES)) {
      await write(`sys/policies/acl/${name}`, { policy });
      await write(`auth/userpass/users/${name}`, { password: 'p', token_policies: name, token_ttl: '5h' });
    }
    const { auth } = await write('auth/userpass/login/bob', { password: 'p' });
    await write('identity/group', { name: 'managers', member_entity_ids: [auth.entity_id] });
    [{ page: ann }, { page: bob }] = [await openPage(browser), await openPage(browser)];
    await ann.clock.install();
    await signIn(ann, urlOf('secret/secret/dev'), 'ann', 'p');
    await signIn(bob, urlOf('approvals'), 'bob', 'p');
  });
  after(async () => {
    await browser?.close();
    await server?.stop();
  });

  it('stays in the namespace in a second tab, also with a URL that names none', async () => {
    const tab = await ann.context().newPage();
    await tab.goto(`${server.url}/ui/secret/secret/dev`);
    await tab.getByRole('navigation', { name: 'Breadcrumb' }).getByRole('link', { name: 'team' }).waitFor();
    await reveal(tab, 'value-of-dev');
    assert.equal(tab.url(), urlOf('secret/secret/dev'));
    const links = await tab.locator('a[href^="/ui"]').evaluateAll((all) => all.map(({ href }) => href));
    assert.deepEqual(
      links.filter((href) => !href.endsWith('namespace=team')),
      [`${server.url}/ui/docs/`],
    );
    await tab.goto(urlOf('secret/secret/dev', 'root'));
    await see(tab, 'This page is in the namespace root.');
    await tab.close();
  });

  it("sends an administrator a URL of Vault's UI, which opens the same secret", async () => {
    const { page } = await openPage(browser);
    await signInByToken(page, urlOf('vault/secrets/secret/show/dev'), server.token);
    await reveal(page, 'value-of-dev');
    assert.equal(page.url(), urlOf('secret/secret/dev'));
    await page.goto(`${server.url}/ui/secret/secret/dev`);
    await reveal(page, 'value-of-root');
    await page.context().close();
  });

  it('requests access once, again after a rejection, and opens the secret', async () => {
    await ann.goto(urlOf('secret/secret/prod'));
    await press(ann, 'Show the keys');
    await see(ann, 'approval by 1 of the group "managers"');
    assert.deepEqual(await list('sys/control-group/requests'), []);
    await press(ann, 'Request access');
    await see(ann, 'Waiting for approval.');
    await ann.reload();
    await press(ann, 'Show the keys');
    await see(ann, 'Waiting for approval.');
    assert.equal((await list('sys/control-group/requests')).length, 1);
    await assertNowhere(ann, 'hvs.');
    await decide('Reject');
    await press(ann, 'Request again');
    await press(ann, 'Request access');
    await see(ann, 'Waiting for approval.');
    await decide('Approve');
    await press(ann, 'Open');
    await reveal(ann, 'value-of-prod');
    assert.deepEqual(await list('sys/control-group/requests'), []);
  });

  it('keeps credentials and a pending write through the idle lock', async () => {
    await press(ann, /^Edit/);
    await ann.getByLabel('New value of key').fill('approved-value');
    await press(ann, 'Save');
    await ann.getByLabel('Reason').fill('Für 100% 🔑');
    await press(ann, 'Request approval');
    await press(ann, 'Close');
    await generateCredentials();
    const ended = ann.waitForResponse('**/revoke-self');
    await ann.clock.fastForward('16:00');
    assert.equal((await ended).status(), 204);
    await assertNowhere(ann, 'approved-value');
    await decide('Approve');
    const tab = await ann.context().newPage();
    await signIn(tab, urlOf(''), 'ann', 'p');
    await tab.close();
    await ann.evaluate(() => dispatchEvent(new Event('focus')));
    await ann.getByRole('link', { name: 'Approvals' }).click();
    await ann.getByRole('region', { name: 'Your requests' }).getByRole('link', { name: 'Change secret/prod' }).click();
    await see(ann, 'Für 100% 🔑');
    await press(ann, 'Run…');
    await press(ann, 'Run');
    await see(ann, 'The request has run.');
    assert.equal((await must(server, 'GET', 'team/secret/data/prod')).data.data.key, 'approved-value');
    assert.equal((await list('sys/leases/lookup/ssh/creds/app')).length, 1);
  });

  it('edits without the patch capability after one approval to read and one to write', async () => {
    await ann.goto(urlOf('secret/secret/shop'));
    await press(ann, 'Import keys');
    await press(ann, 'Request access');
    await see(ann, 'Waiting for approval.');
    await decide('Approve');
    await press(ann, 'Open');
    await press(ann.getByRole('dialog', { name: 'Import keys' }), 'Cancel');
    await press(ann, 'Edit');
    await ann.getByLabel('New value of key').fill('edited');
    await press(ann, 'Save');
    await press(ann, 'Request approval');
    await press(ann, 'Close');
    await decide('Approve');
    await press(ann, 'Save');
    await press(ann, 'Run');
    await see(ann, 'Saved as version 2.');
    assert.deepEqual((await must(server, 'GET', 'team/secret/data/shop')).data.data, { key: 'edited' });
  });

  it('files no request by opening a page, and loads the page after approval', async () => {
    await ann.goto(urlOf('secret/secret/audit'));
    await press(ann, 'Continue');
    assert.deepEqual(await list('sys/control-group/requests'), []);
    await press(ann, 'Request access');
    await see(ann, 'Waiting for approval.');
    await decide('Approve');
    await press(ann, 'Open');
    await see(ann, 'Its keys are key.');
  });

  it('enrolls in MFA, and enters a code where a policy requires one', async () => {
    await chooseInAccountMenu(ann, 'Your account');
    await press(ann, 'Set up authenticator app');
    await press(ann, 'Reveal the otpauth URL');
    const url = await ann.getByLabel('Value of the otpauth URL').textContent();
    await ann.goto(urlOf('secret/secret/bank'));
    await press(ann, 'Show the keys');
    await ann.getByLabel(/^MFA code/).fill('1');
    await press(ann, 'Verify');
    await see(ann, 'MFA failed');
    await ann.getByLabel(/^MFA code/).fill(codeOf(url));
    await press(ann, 'Verify');
    await reveal(ann, 'value-of-bank');
  });

  it('changes the password, renews the token, and sees what revoking it ends', async () => {
    await generateCredentials();
    await chooseInAccountMenu(ann, 'Your account');
    for (const label of ['New password', 'Repeat the password']) await ann.getByLabel(label).fill('changed');
    await press(ann, 'Change password');
    await see(ann, 'Password changed.');
    await write('auth/userpass/login/ann', { password: 'changed' });
    await press(ann, 'Renew token');
    await see(ann, 'Renewed.');
    await press(ann, 'Revoke token…');
    await see(ann, 'Lease team/ssh/creds/app');
    await press(ann, 'Revoke');
    await ann.getByLabel('Username').waitFor();
    const count = async () => (await list('sys/leases/lookup/ssh/creds/app')).length;
    await eventually('only the lease of the earlier session is left', async () => (await count()) === 1);
  });
});
