/** Setting up and editing auth methods and engines in the web UI, against the services that they connect to. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { CLIENT, OpenIdProvider } from '@coffer/testing/issuer';
import { ApiServer, REVIEWER } from '../../libs/plugins/auth/kubernetes/dist/api-server.fixture.js';
import { SLAPD_ADMIN, runPostgresqlWithPasswords, runSlapd } from '../../libs/testing/dist/databases/index.js';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { call, must, startDevServer } from '../harness/cluster.mjs';
import { root } from '../harness/program.mjs';
import { HANDS, testedHands } from './hands.mjs';
import { assertNowhere, beforeNextWrite, signIn, signInByToken } from './person.mjs';

const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
const MARKUP = '<img src=x onerror=alert(1)>';
const VIEWER = `path "auth/apps-mouse/role/*" { capabilities = ["list"] }
path "auth/apps-mouse/role/r39" { capabilities = ["read"] }`;
const [PEOPLE, GROUPS] = ['ou=people', 'ou=groups'].map((unit) => `${unit},dc=example,dc=com`);

let server, browser, page, other, complaints, slapd, postgresql, provider, cluster, clusterUrl;

const ask = async (method, path, body) => (await must(server, method, path, body))?.data;
const login = async (path, body) => (await must(server, 'POST', `auth/${path}`, body)).auth.policies;
const see = (text) => page.getByText(text).filter({ visible: true }).first().waitFor();
const field = (label) => page.getByLabel(label, { exact: true });
const open = (path) => page.goto(`${server.url}/ui/${path}`);
const assertAccessible = async () =>
  assert.deepEqual(
    await page.evaluate(
      `${AXE}; axe.run().then(({ violations }) => violations.map(({ id, nodes }) => id + nodes[0].html))`,
    ),
    [],
  );

/** What a user does in these forms. With the mouse, texts are pasted. @param {keyof HANDS} own */
function userWith(own) {
  const hand = HANDS[own](page);
  if (own === 'mouse') hand.type = (label, text) => field(label).fill(text);
  const press = async (name) => {
    const options = { name, exact: true };
    await page
      .getByRole('button', { ...options, disabled: false })
      .or(page.getByRole('link', options))
      .first()
      .waitFor();
    await hand.press(name);
  };
  const fill = async (texts) => {
    for (const [label, text] of Object.entries(texts)) {
      const isSelect = await field(label).evaluate(({ tagName }) => tagName === 'SELECT');
      await (isSelect ? hand.select(label, text) : hand.type(label, text));
    }
  };
  const save = async () => {
    await press('Review changes');
    await press('Save');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
  };
  const begin = async (guide, path) => {
    await open(`setup?guide=${guide}`);
    await fill({ Path: path });
    await press('Enable');
  };
  const test = async (result) => {
    await press('Test connection');
    await see(result);
  };
  return { press, fill, save, begin, test };
}

/** Each gets a user, and a name for what it creates. */
const TASKS = {
  'sets up LDAP, and maps a group': async ({ begin, fill, test, save }, own) => {
    await begin('ldap', `ldap-${own}`);
    await fill({ URL: `ldap://127.0.0.1:${slapd.port}`, 'Bind DN': SLAPD_ADMIN.dn, 'Bind password': 'wrong' });
    await test(/failed to bind with the BindDN user/);
    await fill({
      'Bind password': SLAPD_ADMIN.password,
      'User base DN': PEOPLE,
      'User attribute': 'uid',
      'Group base DN': GROUPS,
    });
    await test('The connection test passed.');
    await save();
    await fill({ Name: 'engineers', Policies: 'shop' });
    await save();
    assert.deepEqual(await login(`ldap-${own}/login/ann`, { password: 'ann-pw' }), ['default', 'shop']);
  },

  'edits the LDAP configuration, and keeps its password': async ({ press, fill }, own) => {
    await open(`engine/auth/ldap-${own}/`);
    await page.getByRole('row', { name: `User base DN ${PEOPLE}` }).waitFor();
    await press('Edit configuration');
    assert.equal(await field('Bind DN').inputValue(), SLAPD_ADMIN.dn);
    await fill({ 'User attribute': 'sn' });
    await press('Review changes');
    await page.getByRole('dialog').waitFor();
    assert.deepEqual(await page.getByRole('dialog').locator('tbody :is(th, td)').allTextContents(), [
      'User attribute',
      'uid',
      'sn',
    ]);
    await press('Save');
    await page.getByRole('row', { name: 'User attribute sn' }).waitFor();
    assert.deepEqual(await login(`ldap-${own}/login/berg`, { password: 'ann-pw' }), ['default', 'shop']);
  },

  'sets up OIDC': async ({ begin, fill, test, save }, own) => {
    await begin('oidc', `oidc-${own}`);
    await fill({ 'Issuer URL': provider.url, 'Client ID': CLIENT.id, 'Client secret': CLIENT.secret });
    await test(/The connection test passed/);
    await save();
    await fill({ 'Token policies': 'shop' });
    await save();
    const body = { redirect_uri: `${server.url}/ui/vault/auth/oidc-${own}/oidc/callback` };
    assert.ok((await ask('POST', `auth/oidc-${own}/oidc/auth_url`, body)).auth_url.startsWith(provider.url));
  },

  'sets up Kubernetes': async ({ begin, fill, test, save }, own) => {
    await begin('kubernetes', `k8s-${own}`);
    await fill({ 'API server URL': clusterUrl, 'Token reviewer JWT': REVIEWER });
    await test('The connection test passed.');
    await save();
    await fill({ Name: 'web', 'Service accounts': 'web', 'Kubernetes namespaces': 'apps', 'Token policies': 'shop' });
    await save();
    const jwt = await cluster.token('apps', 'web');
    assert.deepEqual(await login(`k8s-${own}/login`, { role: 'web', jwt }), ['default', 'shop']);
  },

  'sets up AppRole, and generates a secret ID': async ({ begin, fill, save, press }, own) => {
    await begin('approle', `apps-${own}`);
    await fill({ Name: 'ci', 'Token policies': 'shop' });
    await save();
    await press('Test login');
    await see('Login succeeded, with the policies default and shop.');
    await press('Generate secret ID');
    await press('Reveal secret_id');
    const secret = await field('Value of secret_id').textContent();
    const id = await page.getByText('Role ID:').locator('code').textContent();
    assert.deepEqual(await login(`apps-${own}/login`, { role_id: id, secret_id: secret }), ['default', 'shop']);
    assert.equal((await ask('GET', `auth/apps-${own}/role/ci/secret-id?list=true`)).keys.length, 1);
  },

  'deletes a role': async ({ press }, own) => {
    await open(`engine/auth/apps-${own}/`);
    await press('Delete role ci');
    await press('Delete');
    await see('None yet.');
    assert.equal((await call(server.url, 'GET', `auth/apps-${own}/role/ci`, { token: server.token })).status, 404);
  },

  'connects a database, and creates a role': async ({ begin, fill, save, test }, own) => {
    await begin('database', `db-${own}`);
    await fill({
      ...{ Name: 'shop', 'Database plugin': 'postgresql-database-plugin' },
      'Connection URL': `postgresql://{{username}}:{{password}}@127.0.0.1:${postgresql.port}/postgres?sslmode=disable`,
      ...{ Username: 'keeper', Password: 'first', 'Allowed roles': 'app' },
    });
    await save();
    await see(/CREATE ROLE/);
    await fill({ Name: 'app' });
    await save();
    await test('The connection test passed.');
    assert.match((await ask('GET', `db-${own}/creds/app`)).username, /^v-/);
  },

  'sets up a two-level PKI': async ({ fill, press, save }, own) => {
    await open('setup?guide=pki');
    await fill({
      'Root common name': 'Root',
      'Root path': `root-${own}`,
      'Intermediate common name': 'Issuing',
      'Intermediate path': `int-${own}`,
    });
    await press('Create both CAs');
    await fill({ Name: 'web', 'Allowed domains': 'example.com', 'Key type': 'ec' });
    assert.deepEqual(await page.getByText(/^Warning:/).allTextContents(), []);
    await save();
    await assertChain(`int-${own}`, `root-${own}`, 'CN=Issuing');
  },

  'rotates an intermediate CA': async ({ fill, press }, own) => {
    const former = await assertChain(`int-${own}`, `root-${own}`, 'CN=Issuing');
    await open(`engine/int-${own}/`);
    await press('Rotate intermediate CA');
    await fill({ 'Signed by': `root-${own}/`, 'Common name': 'Issuing 2' });
    await press('Rotate');
    await see(/is the default issuer of/);
    await assertChain(`int-${own}`, `root-${own}`, 'CN=Issuing 2');
    // An older certificate still leads to its own issuer.
    const [, url] = /CA Issuers - URI:(\S+)/.exec(former.infoAccess);
    assert.ok(former.verify(new X509Certificate(Buffer.from(await (await fetch(url)).arrayBuffer())).publicKey));
  },
};

/** Issues a certificate, and verifies it up to the root. */
async function assertChain(mount, rootMount, subject) {
  const issued = await ask('POST', `${mount}/issue/web`, { common_name: 'www.example.com' });
  const { certificate: rootPem } = await ask('GET', `${rootMount}/cert/ca`);
  const [leaf, issuer, top] = [issued.certificate, issued.issuing_ca, rootPem].map((pem) => new X509Certificate(pem));
  assert.equal(issuer.subject, subject);
  assert.ok(leaf.verify(issuer.publicKey) && issuer.verify(top.publicKey));
  return leaf;
}

describe('setting up auth methods and engines in the web UI', () => {
  before(async () => {
    slapd = await runSlapd({ ldif: readFileSync(join(root, 'e2e/conformance/services/ldap.ldif'), 'utf8') });
    postgresql = await runPostgresqlWithPasswords();
    postgresql.run("CREATE ROLE keeper SUPERUSER LOGIN PASSWORD 'first'");
    provider = await OpenIdProvider.open({ redirectUris: ['http://localhost:8250/oidc/callback'], people: {} });
    cluster = new ApiServer();
    clusterUrl = await cluster.listen();
    browser = await openChromium();
    server = await startDevServer();
    for (const name of ['shop', 'mine', 'other']) await ask('POST', `sys/policies/acl/${name}`, { policy: VIEWER });
    ({ page, complaints } = await openPage(browser));
    await signInByToken(page, `${server.url}/ui/`, server.token);
    await ask('POST', 'sys/policies/acl/viewer', { policy: VIEWER });
    const { auth } = await must(server, 'POST', 'auth/token/create', { policies: ['viewer'] });
    ({ page: other } = await openPage(browser));
    other.setDefaultTimeout(60_000);
    await signInByToken(other, `${server.url}/ui/engines`, auth.client_token);
    await other.goto('about:blank');
  });
  after(async () => {
    await browser?.close();
    await server?.stop();
    provider?.close();
    cluster?.close();
    await slapd?.program.remove();
    await postgresql?.program.remove();
  });

  // First: the guides add methods to the sign-in page.
  it('keeps what was typed when the session ends', async () => {
    const policy = 'path "auth/userpass/users/*" { capabilities = ["read", "update"] }';
    await ask('POST', 'sys/policies/acl/editor', { policy });
    await ask('POST', 'sys/auth/userpass', { type: 'userpass' });
    await ask('POST', 'auth/userpass/users/ann', { password: 'wonderland', token_policies: 'editor' });
    const { page: ann } = await openPage(browser);
    ann.setDefaultTimeout(60_000);
    const press = (name) => ann.getByRole('button', { name, exact: true }).click();
    await signIn(ann, `${server.url}/ui/configure/auth/userpass/?kind=users%2F&name=ann`, 'ann', 'wonderland');
    await ann.getByLabel('Token TTL').fill('3h');
    await press('Review changes');
    await beforeNextWrite(ann, () => ask('POST', 'sys/leases/revoke-prefix/auth/userpass', { sync: true }));
    await press('Save');
    await ann.getByLabel('Username').fill('ann');
    await ann.getByRole('textbox', { name: 'Password' }).fill('wonderland');
    await press('Sign in');
    await press('Save');
    await ann.getByText('Saved the user ann.').waitFor();
    assert.equal((await ask('GET', 'auth/userpass/users/ann')).token_ttl, 10_800);
    await ann.context().close();
  });

  for (const [own] of testedHands('mouse'))
    describe(`with the ${own} alone`, () => {
      for (const [name, task] of Object.entries(TASKS)) it(name, () => task(userWith(own), own));
    });

  describe('editing', () => {
    const user = () => userWith('mouse');

    it('keeps the client secret of a configuration that every write replaces', async () => {
      const former = await ask('GET', 'auth/oidc-mouse/config');
      await open('configure/auth/oidc-mouse/?kind=config');
      await user().fill({ 'Default role': 'ci' });
      await user().save();
      assert.deepEqual(await ask('GET', 'auth/oidc-mouse/config'), { ...former, default_role: 'ci' });
    });

    it('keeps what was typed after a rejected save, and tests no stored secret at a new address', async () => {
      const { fill, press, test } = user();
      await open('configure/auth/ldap-mouse/?kind=config');
      await fill({ URL: 'ldap://127.0.0.1:1' });
      await test(/failed\. bindpass must be sent again when url changes/);
      await fill({ 'User filter': '{{' });
      await press('Review changes');
      await press('Save');
      await see(/^Not saved\. invalid userfilter/);
      assert.equal(await field('User filter').getAttribute('aria-invalid'), 'true');
      await assertAccessible();
      assert.equal(await field('URL').inputValue(), 'ldap://127.0.0.1:1');
      await fill({ 'Bind password': 'typed-secret' });
      await press('Review changes');
      await page.getByRole('row', { name: 'Bind password (hidden) (new value)' }).waitFor();
      await press('Cancel');
      await press('Cancel');
      await page.getByRole('heading', { name: /^Groups/ }).waitFor();
      await assertNowhere(page, 'typed-secret');
    });

    it('reports a conflict, and then keeps both changes', async () => {
      const { fill, press } = user();
      await ask('POST', 'auth/ldap-mouse/users/bob', { groups: 'a,b' });
      await open('configure/auth/ldap-mouse/?kind=users%2F&name=bob');
      await fill({ Policies: 'mine' });
      await ask('POST', 'auth/ldap-mouse/users/bob', { groups: 'theirs' });
      await press('Review changes');
      await press('Save');
      await see(/Somebody else changed "Groups"/);
      await press('Save');
      await see('Saved the user bob.');
      assert.deepEqual(await ask('GET', 'auth/ldap-mouse/users/bob'), { groups: 'theirs', policies: ['mine'] });
    });

    it('keeps markup as text, and does not replace an object that has the name', async () => {
      const { fill, press, save } = user();
      await open('configure/auth/ldap-mouse/?kind=groups%2F');
      await fill({ Name: 'engineers', Policies: 'other' });
      await press('Review changes');
      await press('Save');
      await see(/already exists/);
      await press('Cancel');
      await fill({ Name: MARKUP });
      await save();
      await press(`Show settings of ${MARKUP}`);
      await page.getByRole('row', { name: 'Policies other', exact: true }).first().waitFor();
      await assertAccessible();
      assert.deepEqual((await ask('GET', 'auth/ldap-mouse/groups/engineers')).policies, ['shop']);
    });

    it('has an external CA sign the new intermediate', async () => {
      const { fill, press } = user();
      await ask('POST', 'sys/mounts/outside', { type: 'pki', config: { max_lease_ttl: '87600h' } });
      await ask('POST', 'outside/root/generate/internal', {
        common_name: 'Outside root',
        key_type: 'ec',
        ttl: '87600h',
      });
      await open('setup?rotate=int-mouse%2F');
      await fill({ 'Signed by': 'External CA' });
      await press('Generate CSR');
      const csr = await page.getByRole('region', { name: 'CSR' }).locator('pre').textContent();
      await fill({ 'Signed certificate': 'not PEM' });
      await press('Continue');
      await see(/^Step 2 failed/);
      await assertAccessible();
      const signed = await ask('POST', 'outside/root/sign-intermediate', {
        csr,
        common_name: 'Outside',
        ttl: '9000h',
      });
      await fill({ 'Signed certificate': signed.certificate });
      await press('Continue');
      await see(/is the default issuer of/);
      await assertChain('int-mouse', 'outside', 'CN=Outside');
    });

    it('pages roles for a read-only token, without actions, denied requests or reads per row', async () => {
      for (let at = 10; at < 40; at++) await ask('POST', `auth/apps-mouse/role/r${at}`, { token_policies: 'shop' });
      const statuses = [];
      other.on(
        'response',
        (response) => response.url().includes('/v1/auth/apps-mouse/') && statuses.push(response.status()),
      );
      await other.goto(`${server.url}/ui/engine/auth/apps-mouse/`);
      await other.getByRole('button', { name: 'Next' }).click();
      await other.getByRole('link', { name: 'r39' }).waitFor();
      assert.equal(await other.getByRole('rowheader').count(), 5);
      assert.equal(
        await other
          .getByRole('main')
          .getByText(/^(New role|Delete)$/)
          .count(),
        0,
      );
      await other.getByRole('link', { name: 'r39' }).click();
      await other.getByRole('row', { name: 'Token policies shop' }).waitFor();
      assert.equal(await other.getByRole('button', { name: /Review changes|Delete|Generate/ }).count(), 0);
      assert.ok(statuses.length < 8 && statuses.every((status) => status === 200), String(statuses));
    });

    it('made the browser block nothing', () => assert.deepEqual(complaints, []));
  });
});
