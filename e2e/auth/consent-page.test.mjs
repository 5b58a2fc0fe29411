/** People whom an application sends to the OpenID provider, in Chromium. The application is openid-client, a certified relying party. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { after, before, describe, it } from 'node:test';
import * as oidc from 'openid-client';
import { codeOf } from '../harness/authenticator.mjs';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { call, startDevServer } from '../harness/cluster.mjs';

describe('a person who logs in to an application', () => {
  let server;
  let browser;
  let application;
  let callback;

  const ask = async (method, path, body) => {
    const answer = await call(server.url, method, path, { body, token: server.token });
    assert.ok(answer.status < 300, JSON.stringify(answer));
    return answer.body?.data;
  };

  before(async () => {
    [server, browser] = await Promise.all([startDevServer(), openChromium()]);
    application = createServer((_, response) => response.end('Welcome'));
    await new Promise((resolve) => void application.listen(0, '127.0.0.1', resolve));
    callback = `http://127.0.0.1:${application.address().port}/callback`;
    await ask('POST', 'sys/auth/userpass', { type: 'userpass' });
    await ask('POST', 'auth/userpass/users/ann', { password: 'wonderland' });
    await ask('POST', 'identity/oidc/client/app', { redirect_uris: [callback], assignments: ['allow_all'] });
  });
  after(async () => {
    await browser?.close();
    application?.closeAllConnections();
    application?.close();
    await server?.stop();
  });

  const pageFor = (client_id, redirect_uri) => {
    const query = new URLSearchParams({ client_id, redirect_uri, response_type: 'code', scope: 'openid' });
    return `${server.url}/ui/vault/identity/oidc/provider/default/authorize?${query}`;
  };

  it('shows her password to the provider alone, and comes back with a code', async () => {
    const client = await ask('GET', 'identity/oidc/client/app');
    const { issuer } = await ask('GET', 'identity/oidc/provider/default');
    const secret = oidc.ClientSecretBasic(client.client_secret);
    const insecure = { execute: [oidc.allowInsecureRequests] };
    const config = await oidc.discovery(new URL(issuer), client.client_id, undefined, secret, insecure);
    const verifier = oidc.randomPKCECodeVerifier();
    const [state, nonce] = [oidc.randomState(), oidc.randomNonce()];
    const url = oidc.buildAuthorizationUrl(config, {
      redirect_uri: callback,
      scope: 'openid',
      code_challenge: await oidc.calculatePKCECodeChallenge(verifier),
      code_challenge_method: 'S256',
      state,
      nonce,
    });
    const { page, complaints } = await openPage(browser);
    await page.goto(url.href);
    await page.getByText(new URL(callback).host).waitFor();
    await page.getByText(`the root namespace of ${new URL(server.url).host}, provider default`).waitFor();
    const logIn = async (password) => {
      await page.getByLabel('Username').fill('ann');
      await page.getByLabel('Password').fill(password);
      await page.getByRole('button').click();
    };
    await logIn('wrong');
    await page.getByText('invalid username or password').waitFor();
    // The browser tells of the answer 400, and of nothing that its policy stopped.
    assert.deepEqual(
      complaints.splice(0).filter((text) => !text.includes('status of 400')),
      [],
    );
    await logIn('wonderland');
    await page.getByText('Welcome').waitFor();
    assert.deepEqual(complaints, []);
    const checks = { pkceCodeVerifier: verifier, expectedState: state, expectedNonce: nonce };
    const tokens = await oidc.authorizationCodeGrant(config, new URL(page.url()), checks);
    const { data: ann } = await call(server.url, 'POST', 'auth/userpass/login/ann', {
      body: { password: 'wonderland' },
    }).then(({ body }) => ({ data: body.auth }));
    assert.equal(tokens.claims().sub, ann.entity_id);
  });

  it('shows the code of her authenticator, where the server wants one', async () => {
    const { body } = await call(server.url, 'POST', 'auth/userpass/login/ann', { body: { password: 'wonderland' } });
    const { method_id: method } = await ask('POST', 'identity/mfa/method/totp', { issuer: 'e2e' });
    const key = { method_id: method, entity_id: body.auth.entity_id };
    const { url } = await ask('POST', 'identity/mfa/method/totp/admin-generate', key);
    const enforcement = { mfa_method_ids: [method], identity_entity_ids: [body.auth.entity_id] };
    await ask('POST', 'identity/mfa/login-enforcement/ann', enforcement);
    const client = await ask('GET', 'identity/oidc/client/app');
    const { page } = await openPage(browser);
    await page.goto(pageFor(client.client_id, callback));
    await page.getByLabel('Username').fill('ann');
    await page.getByLabel('Password').fill('wonderland');
    await page.getByRole('button').click();
    await page.getByLabel('Authenticator code').fill(codeOf(url));
    await page.getByRole('button').click();
    await page.getByText('Welcome').waitFor();
    await ask('DELETE', 'identity/mfa/login-enforcement/ann');
  });

  it('sees into which namespace she logs in', async () => {
    await ask('POST', 'sys/namespaces/team');
    await ask('POST', 'team/sys/namespaces/a');
    await ask('POST', 'team/a/identity/oidc/client/app', { redirect_uris: [callback], assignments: ['allow_all'] });
    const client = await ask('GET', 'team/a/identity/oidc/client/app');
    const { page } = await openPage(browser);
    await page.goto(pageFor(client.client_id, callback).replace('/ui/vault/', '/ui/vault/team/a/'));
    await page.getByText('the namespace team/a/ of').waitFor();
  });

  it('begins anew where the login that waits for a code has ended, and where the server does not tell its methods', async () => {
    const client = await ask('GET', 'identity/oidc/client/app');
    const { page } = await openPage(browser);
    await page.route('**/v1/sys/internal/ui/mounts', (route) => route.abort());
    const needed = { mfa_request_id: 'gone', mfa_constraints: { a: { any: [{ id: 'm' }] } } };
    const login = '**/v1/auth/userpass/login/ann';
    await page.route(login, (route) => route.fulfill({ json: { auth: { mfa_requirement: needed } } }));
    await page.goto(pageFor(client.client_id, callback));
    await page.getByLabel('Username').fill('ann');
    await page.getByLabel('Password').fill('wonderland');
    await page.getByRole('button').click();
    await page.getByLabel('Authenticator code').fill('123456');
    await page.getByRole('button').click();
    await page.getByText('invalid request ID').waitFor();
    await page.unroute(login);
    await page.getByRole('button').click();
    await page.getByText('Welcome').waitFor();
  });

  it('is shown no form by a link of a stranger', async () => {
    const client = await ask('GET', 'identity/oidc/client/app');
    const links = [
      [client.client_id, 'https://evil.example/', 'redirect_uri is not allowed for the client'],
      ['somebody', callback, 'client with client_id not found'],
    ];
    for (const [id, back, reason] of links) {
      const { page } = await openPage(browser);
      await page.goto(pageFor(id, back));
      await page.getByText(reason).waitFor();
      assert.equal(await page.getByLabel('Password').isVisible(), false);
    }
  });
});
