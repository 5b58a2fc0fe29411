/** People and secrets are found as any screen prints them, and a verdict says whose access it is. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { Cluster, call } from '../harness/cluster.mjs';
import { signIn } from './person.mjs';

const ADMIN = 'path "*" { capabilities = ["create", "read", "update", "patch", "delete", "list", "sudo"] }';
const STRIPE = 'secret/data/shop/stripe';

describe('names in the web UI', () => {
  let cluster;
  let browser;
  let url;
  let admin;
  let ann;
  let login;

  const ask = (method, path, body) => cluster.must(method, path, body);
  const press = (page, name) => page.getByRole('button', { name, exact: true }).click();
  const verdict = (page, name) => page.getByRole('heading', { name, exact: true }).waitFor();

  before(async () => {
    browser = await openChromium();
    cluster = await Cluster.start({ nodes: 1, settings: 'ui = true\n' });
    ({ url } = cluster.nodes[0]);
    await ask('POST', 'sys/audit/file', { type: 'file', options: { file_path: join(cluster.folder, 'audit.log') } });
    await ask('POST', 'sys/mounts/secret', { type: 'kv-v2' });
    await ask('POST', STRIPE, { data: { key: 'x' } });
    await ask('POST', 'sys/policies/acl/admin', { policy: ADMIN });
    await ask('POST', 'sys/policies/acl/shop', { policy: 'path "secret/data/shop/*" { capabilities = ["read"] }' });
    await ask('POST', 'sys/auth/userpass', { type: 'userpass' });
    await ask('POST', 'auth/userpass/users/ada', { password: 'analytical', token_policies: 'admin' });
    await ask('POST', 'auth/userpass/users/ann', { password: 'wonderland' });
    login = (await ask('POST', 'auth/userpass/login/ann', { password: 'wonderland' })).auth;
    assert.equal((await call(url, 'GET', STRIPE, { token: login.client_token })).status, 403);
    ({ page: admin } = await openPage(browser));
    ({ page: ann } = await openPage(browser));
    await signIn(admin, `${url}/`, 'ada', 'analytical');
    await signIn(ann, `${url}/`, 'ann', 'wonderland');
  });
  after(async () => {
    await browser?.close();
    await cluster?.stop();
  });

  it('finds audit entries by a user and a secret, and says what an empty search was for', async () => {
    await admin.goto(`${url}/ui/audit?name=userpass/ann&path=secret/shop/stripe`);
    await admin.getByText('1 request found').waitFor();
    await admin.getByLabel('User').fill('anna');
    await press(admin, 'Search');
    await admin.getByText('Searched for the user “anna” and the path “secret/shop/stripe”.').waitFor();
  });

  it("opens a user's own explanation on their access for an administrator", async () => {
    await ann.goto(`${url}/ui/why?path=secret/shop/stripe`);
    await verdict(ann, 'Denied');
    await ann.getByText('For your own token.').waitFor();
    await ann.waitForURL(/name=ann/);
    await admin.goto(ann.url());
    await verdict(admin, 'Denied');
    await admin.getByText('For userpass/ann.').waitFor();
    await admin.getByLabel('User').fill('nobody');
    await press(admin, 'Explain');
    await admin.getByRole('alert').getByText('User: no user, role, alias or entity has this name').waitFor();
  });

  it('keeps the person of a logged denial, and asks the server again', async () => {
    await admin.getByRole('row', { name: 'ann (userpass)' }).getByRole('link', { name: STRIPE }).click();
    await admin.getByText('For ann (userpass), who used a token with the policies default').waitFor();
    await verdict(admin, 'Denied');
    await ask('POST', `identity/entity/id/${login.entity_id}`, { policies: 'shop' });
    await press(admin, 'Explain');
    await verdict(admin, 'Allowed');
    await admin.getByText('For ann (userpass), who used').waitFor();
  });

  it('proposes a policy that opens the audit log', async () => {
    await ann.goto(`${url}/ui/audit`);
    await ann.getByRole('link', { name: 'See the rules' }).click();
    const policy = await ann.locator('.grant pre').textContent();
    await ask('POST', 'sys/policies/acl/proposed', { policy });
    await ask('POST', `identity/entity/id/${login.entity_id}`, { policies: 'proposed' });
    await ann.goto(`${url}/ui/audit`);
    await ann.getByText(/requests found/).waitFor();
  });

  it('names a person in dialogs, finds them in the palette, and trims an alias', async () => {
    await admin.goto(`${url}/ui/identity`);
    await admin.getByRole('button', { name: 'Search or run' }).click();
    await admin.getByRole('combobox', { name: 'Search or run' }).fill('ann (userpass)');
    await admin.getByRole('option', { name: /^ann \(entity_/ }).click();
    await press(admin, 'Disable');
    await admin.getByRole('dialog', { name: /^Disable ann / }).waitFor();
    await press(admin, 'Cancel');
    await press(admin, 'Add an alias');
    await admin.getByLabel('Alias name').fill('ann-ci ');
    await admin.getByLabel('Auth method').selectOption('auth/token/');
    await press(admin, 'Add');
    await admin.getByRole('rowheader', { name: 'ann-ci' }).waitFor();
    const { aliases } = (await ask('GET', `identity/entity/id/${login.entity_id}`)).data;
    assert.deepEqual(aliases.map(({ name }) => name).sort(), ['ann', 'ann-ci']);
  });

  it('lists no request of the UI itself for review in a removal', async () => {
    const { remaining } = (await ask('POST', 'sys/access/remove', { name: 'ann', dry_run: true })).data;
    assert.deepEqual(
      remaining.filter(({ type }) => type === 'request'),
      [],
    );
    await admin.goto(`${url}/ui/access/remove?name=${login.entity_id}`);
    await admin.getByText(/^Preview for ann/).waitFor();
  });

  it('revokes the tokens of a user without an audit device', async () => {
    await ask('DELETE', 'sys/audit/file');
    await admin.goto(`${url}/ui/incident?entity=ann`);
    await press(admin, 'Create report');
    await admin.getByText(/no audit log was searched/).waitFor();
    await press(admin, 'Revoke and rotate…');
    await press(admin, 'Respond');
    await admin.getByText(/^Responded/).waitFor();
    assert.equal((await call(url, 'GET', 'auth/token/lookup-self', { token: login.client_token })).status, 403);
  });
});
