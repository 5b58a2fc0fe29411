/** What strangers try at the web interface: scripts in names, requests of other pages, frames, stolen cookies. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { after, before, describe, it } from 'node:test';
import { TestIssuer } from '@coffer/testing/issuer';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { must, startDevServer } from '../harness/cluster.mjs';
import { sessionHeaders, signInByToken } from './person.mjs';

const HOSTILE = [
  '<img src=x onerror=alert(1)>',
  '"><script>alert(1)',
  'javascript:alert(1)',
  "');alert(1)('",
  '{{constructor.constructor("alert(1)")()}}',
  '%3Cscript%3E',
  'a?b#c&d=e',
];

describe('who attacks the web interface', () => {
  let server;
  let browser;
  let stranger;
  /** What browsers brought the stranger, who listens on another port of the same host. */
  const brought = [];
  let page;

  const ask = async (method, path, body) => (await must(server, method, path, body))?.data;

  before(async () => {
    // One after the other: what was started is ended, also after a failure.
    browser = await openChromium();
    server = await startDevServer();
    stranger = createServer(({ headers, url }, response) => {
      brought.push(headers);
      // As an issuer it sends people back with a script for a reason.
      const { searchParams } = new URL(url, 'http://stranger');
      const back = searchParams.get('redirect_uri');
      if (back && !url.startsWith('/stay')) {
        const refusal = { state: searchParams.get('state'), error: 'access_denied', error_description: HOSTILE[0] };
        response.writeHead(302, { location: `${back}?${new URLSearchParams(refusal)}` }).end();
        return;
      }
      response.setHeader('content-type', 'text/html').end('<h1>Win a prize</h1>');
    });
    await new Promise((resolve) => void stranger.listen(0, '127.0.0.1', resolve));
    // Before anybody signs in: the first screen lists them, and the list is good for a minute.
    for (const name of HOSTILE)
      await ask('POST', `secret/data/${encodeURIComponent(name)}`, { data: { [name]: name } });
    ({ page } = await openPage(browser));
    await signInByToken(page, `${server.url}/ui/`, server.token);
  });
  after(async () => {
    await browser?.close();
    stranger?.closeAllConnections();
    stranger?.close();
    await server?.stop();
  });

  it('runs no script by the name of a secret, a key or a policy', async () => {
    let ran = false;
    page.on('dialog', (dialog) => {
      ran = true;
      void dialog.dismiss();
    });
    await ask('POST', `sys/policies/acl/${encodeURIComponent(HOSTILE[0])}`, {
      policy: `path "${HOSTILE[0]}" { capabilities = ["read"] }`,
    });
    for (const name of HOSTILE) {
      await page.getByRole('link', { name: 'Secrets', exact: true }).first().click();
      await page.getByRole('link', { name }).click();
      await page.getByRole('heading', { name, exact: true }).waitFor();
      await page.getByRole('button', { name: `Reveal ${name}` }).click();
      await page
        .getByRole('status', { name: `Value of ${name}` })
        .getByText(name)
        .waitFor();
    }
    await page.goto(`${server.url}/ui/policies/${encodeURIComponent(HOSTILE[0])}`);
    await page.getByRole('heading', { name: HOSTILE[0] }).waitFor();
    assert.equal(ran, false);
  });

  it('gets nothing by a request of another page, though the browser is signed in', async () => {
    const other = await page.context().newPage();
    await other.goto(`http://127.0.0.1:${stranger.address().port}`);
    const results = await other.evaluate(async (url) => {
      const options = { method: 'POST', credentials: 'include', body: '{"type":"kv"}' };
      const ways = [
        [`${url}/ui/v1/sys/mounts/forged`, { ...options, mode: 'no-cors' }],
        [`${url}/ui/v1/sys/mounts/forged`, { ...options, headers: { 'x-coffer-session': 'active' } }],
        [`${url}/ui/v1/secret/data/x`, { credentials: 'include' }],
      ];
      const asked = ways.map(([to, how]) =>
        fetch(to, how).then(
          ({ type, status }) => `${type} ${status}`,
          () => 'refused',
        ),
      );
      return Promise.all(asked);
    }, server.url);
    assert.deepEqual(results, ['opaque 0', 'refused', 'refused']);
    assert.equal(Object.keys(await ask('GET', 'sys/mounts')).includes('forged/'), false);

    await other.setContent(`<iframe src="${server.url}/ui/secrets"></iframe>`);
    await other.waitForTimeout(300);
    const framed = other.frames().find((frame) => frame !== other.mainFrame());
    assert.equal(framed.url().startsWith(server.url), false);
    await other.close();
  });

  /** Offers logins by an issuer that sends people to a page of the stranger. */
  const offerIssuer = async (t, mount, description, place) => {
    const issuer = await TestIssuer.open();
    t.after(() => issuer.close());
    issuer.endpoints = { authorization_endpoint: `http://127.0.0.1:${stranger.address().port}/${place}` };
    await ask('POST', `sys/auth/${mount}`, { type: 'oidc', description, config: { listing_visibility: 'unauth' } });
    const client = { oidc_client_id: 'coffer', oidc_client_secret: 'secret' };
    await ask('POST', `auth/${mount}/config`, { oidc_discovery_url: issuer.url, default_role: 'people', ...client });
    const callback = `${server.url}/ui/vault/auth/${mount}/oidc/callback`;
    await ask('POST', `auth/${mount}/role/people`, { user_claim: 'sub', allowed_redirect_uris: callback });
  };

  it('cannot lead the page elsewhere from the window of an issuer', async (t) => {
    await offerIssuer(t, 'prize', 'Prizes', 'stay');
    const { page: other } = await openPage(browser);
    await other.goto(`${server.url}/ui/`);
    const popup = other.waitForEvent('popup');
    await other.getByRole('button', { name: 'Continue with Prizes' }).click();
    const issuer = await popup;
    await issuer.getByRole('heading', { name: 'Win a prize' }).waitFor();
    assert.equal(await issuer.evaluate(() => opener === null), true);
    await other.context().close();
  });

  it('runs no script by the answer of an issuer, and shows it as a text', async (t) => {
    const description = HOSTILE[1];
    await offerIssuer(t, 'evil', description, '');
    const { page: other, complaints } = await openPage(browser);
    let ran = false;
    other.context().on('dialog', (dialog) => {
      ran = true;
      void dialog.dismiss();
    });
    await other.goto(`${server.url}/ui/`);
    await other.getByRole('button', { name: `Continue with ${description}` }).click();
    await other.getByText(`Sign-in failed. The OIDC provider returned an error: ${HOSTILE[0]}`).waitFor();
    assert.deepEqual([ran, complaints], [false, []]);
    await other.context().close();
  });

  const status = async (path, headers, method = 'GET') => (await fetch(server.url + path, { method, headers })).status;

  it('has no session by a cookie that the browser brings to another port of the host', async () => {
    const own = await sessionHeaders(page);
    const other = await page.context().newPage();
    await other.goto(`http://127.0.0.1:${stranger.address().port}`);
    assert.deepEqual(await other.evaluate(() => ({ ...localStorage })), {});
    await other.close();
    const { cookie } = brought.at(-1);
    assert.ok(cookie.includes(own.cookie), 'browsers know no ports');
    const lookup = '/ui/v1/auth/token/lookup-self';
    assert.equal(await status(lookup, own), 200);
    for (const half of ['', 'x'.repeat(32)])
      assert.equal(await status(lookup, { ...own, cookie, 'x-coffer-half': half }), 403);
  });

  it('leaves other tabs and a page that is loaded again signed in', async () => {
    const other = await page.context().newPage();
    for (const each of [page, other]) {
      await each.goto(`${server.url}/ui/`);
      await each.reload();
      await each.getByRole('navigation', { name: 'Main' }).waitFor();
    }
    await other.close();
  });

  it('cannot use the cookie as a token, nor a page of this server by a form', async () => {
    const own = await sessionHeaders(page);
    const { cookie } = own;
    assert.equal(await status('/v1/secret/data/x', { cookie }), 403);
    const [, value] = cookie.split('=');
    assert.equal(await status('/v1/auth/token/lookup-self', { 'x-vault-token': value }), 403);
    assert.equal(await status('/ui/v1/auth/token/lookup-self', { ...own, 'x-coffer-session': '' }), 403);
    assert.equal(await status('/ui/v1/auth/token/lookup-self', own), 200);
    const evil = { ...own, origin: 'http://evil.example' };
    assert.equal(await status('/ui/v1/sys/seal', evil, 'POST'), 403);
    assert.equal(await status('/v1/sys/health', {}), 200);
  });

  it('finds pages that nothing else may run in', async () => {
    const { headers } = await fetch(`${server.url}/ui/`);
    const policy = headers.get('content-security-policy');
    assert.match(policy, /^default-src 'none'; script-src 'self';/);
    assert.doesNotMatch(policy, /unsafe|\*|https?:|data:/);
    assert.equal(headers.get('x-frame-options'), 'DENY');
  });
});
