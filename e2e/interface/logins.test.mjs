/** The ways to sign in to the web interface that need more than a name and a password. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { createServer } from 'node:http';
import { after, before, describe, it } from 'node:test';
import { CLIENT, OpenIdProvider } from '@coffer/testing/issuer';
import { codeOf } from '../harness/authenticator.mjs';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { call, must, startDevServer } from '../harness/cluster.mjs';
import { ACCOUNT_MENU, assertNowhere, chooseInAccountMenu, submitSignIn } from './person.mjs';

const inTeam = { 'x-vault-namespace': 'team' };

describe('a person signs in to the web interface', () => {
  let server;
  let browser;
  let provider;
  /** Browsers have passkeys for names of hosts alone. */
  let origin;

  const ask = async (path, body, headers) => (await must(server, 'POST', path, body, { headers }))?.data;
  /** A browser in which nobody is signed in. */
  const open = async (path = '') => {
    const { page } = await openPage(browser);
    await page.goto(`${origin}/ui/${path}`);
    return page;
  };
  const signedInAs = async (page, name) => {
    await page.getByRole('button', { name: ACCOUNT_MENU }).filter({ hasText: name }).waitFor();
    await assertNowhere(page, 'hvs.');
    await page.context().close();
  };

  before(async () => {
    // One after the other: what was started is ended, also after a failure.
    browser = await openChromium();
    server = await startDevServer();
    origin = server.url.replace('127.0.0.1', 'localhost');
    await ask('sys/auth/userpass', { type: 'userpass' });
    await ask('auth/userpass/users/ann', { password: 'wonderland' });
  });
  after(async () => {
    await browser?.close();
    provider?.close();
    await server?.stop();
  });

  it('in a window of an OpenID provider', async () => {
    const callback = `${origin}/ui/vault/auth/oidc/oidc/callback`;
    provider = await OpenIdProvider.open({ redirectUris: [callback], people: { mara: { email: 'mara@example.com' } } });
    await ask('sys/auth/oidc', { type: 'oidc', description: 'Halden SSO', config: { listing_visibility: 'unauth' } });
    const client = { oidc_client_id: CLIENT.id, oidc_client_secret: CLIENT.secret };
    await ask('auth/oidc/config', { oidc_discovery_url: provider.url, default_role: 'people', ...client });
    await ask('auth/oidc/role/people', { user_claim: 'email', allowed_redirect_uris: callback });
    const page = await open();
    const openIssuer = async () => {
      const popup = page.waitForEvent('popup');
      await page.getByRole('button', { name: 'Continue with Halden SSO' }).click();
      return popup;
    };
    // Somebody closes the window, and tries again.
    await (await openIssuer()).close();
    const issuer = await openIssuer();
    await issuer.getByPlaceholder('Enter any login').fill('mara');
    await issuer.getByPlaceholder('and password').fill('any');
    await issuer.getByRole('button').click();
    await issuer.getByRole('button', { name: 'Continue' }).click();
    await signedInAs(page, 'mara@example.com');
    assert.ok(issuer.isClosed());
  });

  it('with a passkey', async () => {
    await ask('sys/auth/passkey', { type: 'passkey', config: { listing_visibility: 'unauth' } });
    await ask('auth/passkey/config', { origins: origin });
    await ask('auth/passkey/users/ann', {});
    const { url } = await ask('auth/passkey/users/ann/enrolment', {});
    const page = await open();
    const devtools = await page.context().newCDPSession(page);
    await devtools.send('WebAuthn.enable');
    const options = { protocol: 'ctap2', transport: 'internal', hasResidentKey: true, hasUserVerification: true };
    await devtools.send('WebAuthn.addVirtualAuthenticator', { options: { ...options, isUserVerified: true } });
    await page.goto(url);
    await page.getByRole('button').click();
    await page.getByText('Your passkey is registered.').waitFor();
    await page.goto(`${origin}/ui/`);
    await page.getByRole('button', { name: 'Continue with a passkey' }).click();
    await signedInAs(page, 'ann (passkey)');
  });

  it('with the code of an authenticator, and tries again after a wrong one', async () => {
    const { body } = await call(server.url, 'POST', 'auth/userpass/login/ann', { body: { password: 'wonderland' } });
    const { method_id: method } = await ask('identity/mfa/method/totp', { issuer: 'e2e' });
    const entity = body.auth.entity_id;
    const { url } = await ask('identity/mfa/method/totp/admin-generate', { method_id: method, entity_id: entity });
    await ask('identity/mfa/login-enforcement/ann', { mfa_method_ids: [method], identity_entity_ids: [entity] });
    const page = await open('secrets');
    await page.getByText('Other methods').click();
    await page.getByRole('combobox', { name: 'Method' }).selectOption('userpass');
    await page.getByLabel('Username').fill('ann');
    await page.getByRole('textbox', { name: 'Password' }).fill('wonderland');
    await page.getByRole('button', { name: 'Sign in', exact: true }).click();
    await page.getByLabel('MFA code').fill('000000');
    await page.getByRole('button', { name: 'Sign in', exact: true }).click();
    await page.getByText('The code is wrong, or was already used.').waitFor();
    assert.equal(await page.getByLabel('MFA code').getAttribute('aria-invalid'), 'true');
    await page.getByLabel('MFA code').fill(codeOf(url));
    await page.getByRole('button', { name: 'Sign in', exact: true }).click();
    // Where the address led to.
    await page.getByRole('heading', { name: 'Secrets' }).waitFor();
    await signedInAs(page, 'ann (userpass)');
  });

  async function enterPassword(page, mount) {
    await page.locator('summary', { hasText: 'Other methods' }).click();
    await page.getByRole('combobox', { name: 'Method' }).selectOption('userpass');
    await page.getByText('More options').click();
    await submitSignIn(page, { 'Path of the auth method': mount, Username: 'eve', Password: 'wonderland' });
    await page.getByLabel('MFA code').waitFor();
  }

  /** Enters the password at a new mount, whose logins need a code of a new TOTP method. */
  async function reachCodeForm(mount, settings) {
    await ask(`sys/auth/${mount}`, { type: 'userpass' });
    await ask(`auth/${mount}/users/eve`, { password: 'wonderland' });
    const { accessor } = (await must(server, 'GET', `sys/auth/${mount}`)).data;
    const { method_id: method } = await ask('identity/mfa/method/totp', { issuer: 'e2e', ...settings });
    await ask(`identity/mfa/login-enforcement/${mount}`, {
      mfa_method_ids: [method],
      auth_method_accessors: [accessor],
    });
    const page = await open();
    await enterPassword(page, mount);
    return page;
  }

  it('and enrolls an authenticator, once', async () => {
    const page = await reachCodeForm('enrolling', { enable_self_enrollment: true, max_validation_attempts: 1 });
    const reveal = async (label) => {
      await page.getByRole('button', { name: `Reveal ${label}` }).click();
      return page.getByLabel(`Value of ${label}`).textContent();
    };
    await page.locator('.field', { hasText: 'QR code' }).getByRole('button', { name: 'Reveal the QR code' }).click();
    await page.getByRole('img', { name: 'the QR code' }).waitFor();
    const url = await reveal('the otpauth URL');
    const key = await reveal('the setup key');
    assert.equal(key, new URL(url).searchParams.get('secret'));
    const code = codeOf(url);
    await submitSignIn(page, { 'MFA code': `${code.slice(0, 3)} ${code.slice(3)}` });
    await page.getByRole('navigation', { name: 'Main' }).waitFor();
    await assertNowhere(page, key);

    await chooseInAccountMenu(page, 'Lock');
    await enterPassword(page, 'enrolling');
    for (const rejected of [code, codeOf(url, 600)]) {
      await submitSignIn(page, { 'MFA code': rejected });
      await page.getByText('The code is wrong, or was already used.').waitFor();
    }
    assert.equal(await page.getByText('Set up your authenticator app').count(), 0);
    await submitSignIn(page, { 'MFA code': codeOf(url, 30) });
    await page.getByText(/too many failed attempts\. Try again in \d+ seconds/).waitFor();
    await page.context().close();
  });

  it('and is told of a missing authenticator, a changed account and an expired form', async () => {
    const page = await reachCodeForm('strict', {});
    const failsWith = async (text) => {
      await submitSignIn(page, { 'MFA code': '123456' });
      await page.getByRole('alert').filter({ hasText: text }).waitFor();
    };
    await failsWith('No authenticator app is set up for your account.');
    await ask('auth/strict/users/eve', { token_policies: 'other' });
    await failsWith('has changed meanwhile. Sign in again.');
    // The form has kept the method and the username.
    await submitSignIn(page, { Password: 'wonderland' });
    await page.getByLabel('MFA code').waitFor();
    // To the server, an expired login is an unknown one: this spares the test five minutes.
    await page.route('**/v1/sys/mfa/validate', (route) =>
      route.continue({ postData: { ...route.request().postDataJSON(), mfa_request_id: randomUUID() } }),
    );
    await failsWith('The time for the MFA code has run out. Sign in again.');
    assert.equal(await page.getByLabel('Username').inputValue(), 'eve');
    await page.context().close();
  });

  it('with a push notification of the method that she chooses', async () => {
    const page = await open();
    const any = ['totp', 'duo'].map((type) => ({ type, id: `${type}-id` }));
    const mfa_requirement = { mfa_request_id: 'a-login', mfa_constraints: { people: { any } } };
    await page.route('**/v1/auth/userpass/login/bea', (route) =>
      route.fulfill({ json: { auth: { mfa_requirement } } }),
    );
    await page.getByText('Other methods').click();
    await page.getByRole('combobox', { name: 'Method' }).selectOption('userpass');
    await page.getByLabel('Username').fill('bea');
    await page.getByRole('textbox', { name: 'Password' }).fill('wonderland');
    await page.getByRole('button', { name: 'Sign in', exact: true }).click();
    await page.getByRole('combobox', { name: 'MFA method' }).selectOption('Duo');
    await page.getByPlaceholder('leave empty for a push from Duo').waitFor();
    const sent = page.waitForRequest('**/v1/sys/mfa/validate');
    await page.getByRole('button', { name: 'Sign in', exact: true }).click();
    assert.deepEqual((await sent).postDataJSON(), { mfa_request_id: 'a-login', mfa_payload: { 'duo-id': [''] } });
    await page.context().close();
  });

  it('with a token of GitHub', async (t) => {
    const answers = { '/user': { login: 'octo' }, '/user/orgs': [{ id: 7 }], '/user/teams': [] };
    const github = createServer(({ url, headers }, response) => {
      const isKnown = headers.authorization === 'Bearer ghp_octo';
      response.writeHead(isKnown ? 200 : 401, { 'content-type': 'application/json' });
      response.end(JSON.stringify(isKnown ? answers[url.split('?')[0]] : {}));
    });
    await new Promise((resolve) => void github.listen(0, '127.0.0.1', resolve));
    t.after(() => {
      github.closeAllConnections();
      github.close();
    });
    await ask('sys/auth/github', { type: 'github' });
    const base_url = `http://127.0.0.1:${github.address().port}/`;
    await ask('auth/github/config', { organization: 'halden', organization_id: 7, base_url });
    const page = await open();
    await page.getByText('Other methods').click();
    await page.getByRole('combobox', { name: 'Method' }).selectOption('GitHub');
    await page.getByLabel('Personal access token').fill('ghp_octo');
    await page.getByRole('button', { name: 'Sign in', exact: true }).click();
    await page.getByRole('navigation', { name: 'Main' }).waitFor();
    await assertNowhere(page, 'ghp_octo');
    await signedInAs(page, 'octo');
  });

  it('with a password of Okta, which may ask on the phone, and is told what was wrong', async () => {
    const page = await open();
    const asked = [];
    let refuse;
    await page.route('**/ui/v1/auth/okta/login/ann', async (route) => {
      asked.push(route.request().postDataJSON());
      await new Promise((resolve) => (refuse = resolve));
      await route.fulfill({
        status: 400,
        json: { errors: ['okta auth failed'], details: [{ type: 'wrong-password' }] },
      });
    });
    await page.getByText('Other methods').click();
    await page.getByRole('combobox', { name: 'Method' }).selectOption('Okta');
    for (const code of ['', '123 456']) {
      await page.getByLabel('Username').fill('ann');
      await page.getByRole('textbox', { name: 'Password' }).fill('wonderland');
      await page.getByLabel('MFA code').fill(code);
      await page.getByRole('button', { name: 'Sign in', exact: true }).click();
      await page.getByText('approve it on your phone').waitFor();
      refuse();
      await page.getByText(`The username${code ? ', password or MFA code' : ' or password'} is incorrect.`).waitFor();
    }
    assert.deepEqual(asked, [{ password: 'wonderland' }, { password: 'wonderland', totp: '123456' }]);
    await page.context().close();
  });

  it('to a namespace', async () => {
    await ask('sys/namespaces/team', {});
    await ask('sys/auth/userpass', { type: 'userpass' }, inTeam);
    await ask('auth/userpass/users/tim', { password: 'wonderland' }, inTeam);
    const page = await open();
    await page.getByText('Other methods').click();
    await page.getByText('More options').click();
    await page.getByLabel('Namespace').fill('team');
    await page.getByRole('combobox', { name: 'Method' }).selectOption('userpass');
    await page.getByLabel('Username').fill('tim');
    await page.getByRole('textbox', { name: 'Password' }).fill('wonderland');
    await page.getByRole('button', { name: 'Sign in', exact: true }).click();
    await signedInAs(page, 'tim (userpass)');
  });
});
