/**
 * The main tasks at the web interface of a standby, of three nodes: once with a mouse, once by the keyboard alone. Each time the
 * active node is killed in the middle. A new task is one more in `TASKS`.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { Cluster } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { HANDS, testedHands } from './hands.mjs';
import { ACCOUNT_MENU, assertNowhere, beforeNextWrite, sessionHeaders } from './person.mjs';

const POLICY = `
path "secret/*" { capabilities = ["create", "read", "update", "patch", "delete", "list", "scan"] }
path "secret/data/prod/ledger" { capabilities = ["deny"] }
path "sys/policies/acl/*" { capabilities = ["create", "read", "update", "list"] }
path "sys/policies/acl" { capabilities = ["list"] }
path "sys/policies/trial/acl/*" { capabilities = ["update"] }
path "sys/storage/raft/autopilot/state" { capabilities = ["read"] }
path "sys/mounts/*" { capabilities = ["create", "update", "delete"] }
path "sys/plugins/catalog" { capabilities = ["read"] }
path "auth/token/accessors" { capabilities = ["list", "sudo"] }
path "auth/token/accessors/" { capabilities = ["list", "sudo"] }
path "auth/token/lookup-accessor" { capabilities = ["update"] }
path "auth/token/revoke-accessor" { capabilities = ["update"] }
path "sys/leases/lookup/*" { capabilities = ["list", "sudo"] }
path "transit-*" { capabilities = ["read"] }
path "pki/certs/expiring" { capabilities = ["list"] }
`;

/** What a person sees and does; `own` is a folder that nobody else touches. */
const TASKS = {
  'signs in, and no script finds the token': async ({ page, hand, url }) => {
    await page.goto(`${url}/`);
    await hand.select('Method', 'Password');
    await hand.type('Username', 'ann');
    await hand.type('Password', 'wonderland');
    await hand.press('Sign in');
    await page.getByRole('navigation', { name: 'Main' }).waitFor();
    const [cookie] = await page.context().cookies();
    assert.deepEqual([cookie.httpOnly, cookie.sameSite], [true, 'Strict']);
    for (const text of ['hvs.', 'wonderland']) await assertNowhere(page, text);
  },
  'sees that the cluster is well': async ({ page }) => {
    await page.getByRole('heading', { name: /^Serving/ }).waitFor();
    await page.getByText('3 of 3 healthy').waitFor();
  },
  'finds a secret in the list': async ({ page, hand, own }) => {
    await hand.press('Secrets');
    await hand.type('Search paths and owners', `${own} stripe`);
    await hand.press(new RegExp(`^${own}/stripe, Production`));
    await page.getByRole('rowheader', { name: 'api_key' }).waitFor();
    await assertNowhere(page, 'key-of-prod');
  },
  'looks at one value, and closes it': async ({ page, hand }) => {
    await hand.press('Reveal api_key');
    await page.getByText('key-of-prod').waitFor();
    await assertNowhere(page, 'a-1');
    await hand.press('Hide api_key');
    await assertNowhere(page, 'key-of-prod');
  },
  'copies a value without showing it': async ({ page, hand, said }) => {
    await hand.press('Copy account');
    await said('Copied account without showing it');
    assert.equal(await page.evaluate(() => navigator.clipboard.readText()), 'a-1');
    await assertNowhere(page, 'a-1');
  },
  'takes a command along for the shell': async ({ page, hand, own, said }) => {
    await hand.choose('Copy as', 'curl');
    await hand.press('Copy as curl');
    await said('Copied the curl example');
    const text = await page.evaluate(() => navigator.clipboard.readText());
    assert.ok(text.includes(`/v1/secret/data/prod/${own}/stripe"`), text);
  },
  'writes one key, and is shown what somebody else wrote meanwhile': async ({ page, hand, own, said, ask }) => {
    await hand.press('Edit');
    await hand.type('New value of api_key', 'typed-by-ann');
    await page.getByText('as version 2, if 1 is still the latest').waitFor();
    await ask('POST', `secret/data/prod/${own}/stripe`, { data: { api_key: 'key-of-prod', account: 'a-2' } });
    await hand.press('Save');
    await page.getByText('Not saved: someone else wrote version 2 in the meantime.').waitFor();
    await hand.press('Save both as version 3');
    await said('Saved as version 3.');
    const { data } = await ask('GET', `secret/data/prod/${own}/stripe`);
    assert.deepEqual(data, { api_key: 'typed-by-ann', account: 'a-2' });
    await assertNowhere(page, 'typed-by-ann');
  },
  'compares two versions, and restores the older one': async ({ page, hand, own, said, ask }) => {
    await hand.press('Compare with 2');
    await hand.press('Reveal api_key in version 2');
    await page.getByText('key-of-prod').waitFor();
    await hand.press('Restore version 2');
    await hand.press('Restore');
    await said('Restored version 2 as version 4.');
    const { data } = await ask('GET', `secret/data/prod/${own}/stripe`);
    assert.deepEqual(data, { api_key: 'key-of-prod', account: 'a-2' });
  },
  'deletes a version, and brings it back': async ({ page, hand, said }) => {
    await hand.press('Delete version 4');
    await hand.press('Delete');
    await said('Deleted version 4.');
    await page.getByText('The latest version was deleted').waitFor();
    await hand.press('Undelete version 4');
    await said('Undeleted version 4.');
    await page.getByRole('rowheader', { name: 'api_key' }).first().waitFor();
  },
  'edits it while the active node is killed': async ({ page, hand, own, cluster, said, ask }) => {
    await hand.press('Edit');
    await hand.type('New value of account', 'a-3');
    await cluster.kill(await cluster.active());
    await hand.press('Save');
    await said('Saved as version 5.');
    assert.equal((await ask('GET', `secret/data/prod/${own}/stripe`)).data.account, 'a-3');
    await page.getByText('2 of 3 healthy').waitFor();
  },
  'makes a secret': async ({ page, hand, own, ask }) => {
    await hand.press('Secrets');
    await hand.press('New secret');
    await hand.type('Path in secret/', `prod/${own}/adyen`);
    await hand.type('Key', 'token');
    await hand.type('Value', 'made-by-ann');
    await hand.press('Create');
    await page.getByRole('heading', { name: 'adyen' }).waitFor();
    assert.deepEqual((await ask('GET', `secret/data/prod/${own}/adyen`)).data, { token: 'made-by-ann' });
  },
  'adds what is missing in an environment': async ({ page, hand, own, ask }) => {
    await hand.press('Secrets');
    await hand.type('Search paths and owners', `${own} adyen`);
    await hand.press(`Add ${own}/adyen, Development`);
    await page.getByText('These keys come from the other environments.').waitFor();
    await hand.type('Value', 'for-dev');
    await hand.press('Create');
    await page.getByRole('heading', { name: 'adyen' }).waitFor();
    assert.deepEqual((await ask('GET', `secret/data/dev/${own}/adyen`)).data, { token: 'for-dev' });
  },
  'is told why something is refused': async ({ page, hand }) => {
    await hand.press('Secrets');
    await hand.type('Search paths and owners', 'ledger');
    await hand.press(/^ledger, Production/);
    await page.getByText('You do not have permission to read the values').waitFor();
    assert.equal(await page.getByRole('button', { name: 'Edit' }).count(), 0);
    await hand.press('See the rules');
    await page.getByRole('heading', { name: 'Denied' }).waitFor();
    await page.getByRole('row', { name: /^Applies secret\/data\/prod\/ledger deny/ }).waitFor();
  },
  'opens the node that was started again, by a key share': async ({ page, hands, cluster }) => {
    const sealed = cluster.nodes.find(({ process }) => !process.alive);
    await cluster.launch(sealed);
    const other = await page.context().newPage();
    const hand = hands(other);
    await other.goto(`${sealed.url}/ui/`);
    await hand.type('Unseal key share', 'AAAA');
    await hand.press('Unseal');
    await other.getByText('The key share was rejected.').waitFor();
    await hand.type('Unseal key share', cluster.keys[0]);
    await hand.press('Unseal');
    // The session is good on each node, for pages of its own address.
    await other.getByRole('textbox', { name: 'Token' }).waitFor();
    const headers = await sessionHeaders(page);
    assert.equal((await fetch(`${sealed.url}/ui/v1/auth/token/lookup-self`, { headers })).status, 200);
    await other.close();
    await page.getByText('3 of 3 healthy').waitFor();
  },
  'writes a policy': async ({ page, hand, own, said, ask }) => {
    await hand.press('Policies');
    await hand.type('Name of the new policy', own);
    await hand.type('Path of a new rule', 'secret/data/shop/*');
    await hand.press('Add rule');
    await hand.press('delete at secret/data/shop/*');
    await hand.press('Save policy');
    await said(`Saved the policy ${own}.`);
    await page.getByRole('heading', { name: own, exact: true }).waitFor();
    assert.match((await ask('GET', `sys/policies/acl/${own}`)).policy, /"read", "delete"/);
  },
  'takes a right away, and sees before who loses it': async ({ page, hand, own, ask }) => {
    await ask('POST', 'auth/token/create', { policies: [own], display_name: `reader-of-${own}` });
    await hand.press('delete at secret/data/shop/*');
    await page.getByText(`token-reader-of-${own}`).waitFor();
    await page.getByText('may no longer delete').first().waitFor();
    await hand.press('Save policy');
    await eventually('a policy without it', async () => {
      const { policy } = await ask('GET', `sys/policies/acl/${own}`);
      return !policy.includes('"delete"');
    });
  },
  "ends somebody's session": async ({ hand, own, said, ask }) => {
    await hand.press('Sessions and leases');
    await hand.type('Search by holder or issuing path', `reader-of-${own}`);
    await hand.press(`Revoke, token-reader-of-${own}`);
    await hand.press('Revoke');
    await said('Revoked.');
    const accessors = (await ask('GET', 'auth/token/accessors?list=true')).keys;
    const names = await Promise.all(
      accessors.map(async (accessor) => (await ask('POST', 'auth/token/lookup-accessor', { accessor })).display_name),
    );
    assert.ok(!names.includes(`token-reader-of-${own}`));
  },
  'sees which certificate ends first': async ({ page, hand }) => {
    await hand.press('Certificates');
    await page.getByRole('rowheader', { name: 'www.example.com' }).waitFor();
    await hand.press('www.example.com');
    await page.getByRole('button', { name: 'Save PEM' }).waitFor();
  },
  'enables an engine, and disables it': async ({ hand, own, said, ask }) => {
    await hand.press('Engines and auth');
    await hand.press('Enable a secrets engine');
    await hand.select(/^Type/, 'transit');
    await hand.type(/^Path/, `transit-${own}`);
    await hand.press('Enable');
    await said(`Enabled transit at transit-${own}/.`);
    assert.equal((await ask('GET', 'sys/mounts'))[`transit-${own}/`].type, 'transit');
    await hand.press(`Disable transit-${own}/`);
    await hand.press('Disable');
    await said(`Disabled transit-${own}/.`);
  },
  'goes anywhere by some letters': async ({ page, own }) => {
    // Keys that come at once are not lost.
    const hasFocus = await page.evaluate(() => {
      dispatchEvent(new KeyboardEvent('keydown', { key: 'k', ctrlKey: true }));
      return document.activeElement?.getAttribute('role') === 'combobox';
    });
    assert.ok(hasFocus);
    await page.keyboard.type(`Stripe dev ${own}`);
    await page.getByRole('option', { name: `dev/${own}/stripe` }).waitFor();
    await page.keyboard.press('Enter');
    await page.getByRole('rowheader', { name: 'api_key' }).waitFor();
  },
  'finds what was typed again, when the session ended meanwhile': async ({ page, hand, own, said, ask }) => {
    await hand.press('Edit');
    await hand.type('New value of account', 'typed-before');
    await beforeNextWrite(page, () => ask('POST', 'sys/leases/revoke-prefix/auth/userpass', { sync: true }));
    await hand.press('Save');
    await hand.type('Username', 'ann');
    await hand.type('Password', 'wonderland');
    await hand.press('Sign in');
    await hand.press('Save');
    await said('Saved as version 2.');
    assert.equal((await ask('GET', `secret/data/dev/${own}/stripe`)).data.account, 'typed-before');
  },
  'locks, and is out on the server, too': async ({ page, hand, url }) => {
    const headers = await sessionHeaders(page);
    const status = async () => (await fetch(`${url}/ui/v1/auth/token/lookup-self`, { headers })).status;
    assert.equal(await status(), 200);
    await hand.press(ACCOUNT_MENU);
    await Promise.all([page.waitForResponse('**/auth/token/revoke-self'), hand.press('Lock')]);
    assert.equal(await status(), 403);
    await page.getByRole('textbox', { name: 'Password' }).waitFor();
    await assertNowhere(page, 'api_key');
  },
};

describe('a person at the web interface', () => {
  let cluster;
  let browser;

  const ask = async (method, path, body) => (await cluster.must(method, path, body))?.data;

  before(async () => {
    browser = await openChromium();
    cluster = await Cluster.start({ settings: 'ui = true\n' });
    await ask('POST', 'sys/mounts/secret', { type: 'kv', options: { version: '2' } });
    await ask('POST', 'sys/policies/acl/shop', { policy: POLICY });
    await ask('POST', 'sys/auth/userpass', { type: 'userpass' });
    await ask('POST', 'auth/userpass/users/ann', { password: 'wonderland', token_policies: 'shop' });
    for (const own of Object.keys(HANDS))
      for (const place of ['prod', 'dev'])
        await ask('POST', `secret/data/${place}/${own}/stripe`, {
          data: { api_key: `key-of-${place}`, account: 'a-1' },
        });
    await ask('POST', 'secret/data/prod/ledger', { data: { pin: 'hidden-pin' } });
    await ask('POST', 'sys/mounts/pki', { type: 'pki' });
    await ask('POST', 'pki/root/generate/internal', { common_name: 'Example CA', key_type: 'ec' });
    await ask('POST', 'pki/roles/web', { allowed_domains: ['example.com'], allow_subdomains: true, key_type: 'ec' });
    await ask('POST', 'pki/issue/web', { common_name: 'www.example.com', ttl: '200h' });
  });
  after(async () => {
    await browser?.close();
    await cluster?.stop();
  });

  for (const [own, hands] of testedHands('keyboard'))
    describe(`with the ${own} alone`, () => {
      let person;
      let complaints;

      before(async () => {
        const [standby] = await cluster.standbys();
        const opened = await openPage(browser);
        const { page } = opened;
        ({ complaints } = opened);
        await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
        const said = (text) => page.getByRole('status').filter({ hasText: text }).first().waitFor();
        person = { page, hand: hands(page), hands, own, cluster, url: standby.url, said, ask };
      });

      for (const [name, task] of Object.entries(TASKS)) it(name, () => task(person));

      it('was told of refusals by the browser, and of nothing that its policy stopped', () => {
        assert.deepEqual(complaints, []);
      });
    });
});
