/** Signing in to the web UI with OpenLDAP, FreeRADIUS, a client certificate, and the mocks of Okta, Duo and PingID. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, before, describe, it } from 'node:test';
import { certify } from '@coffer/testing/certificates';
import { runFreeradius, runSlapd } from '@coffer/testing/databases';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { must } from '../harness/cluster.mjs';
import { coffer } from '../harness/program.mjs';
import { LDIF, startServer } from '../vault/import-auth/servers.mjs';
import { DUO, OKTA, PING_SETTINGS, startProviders } from '../vault/mfa/providers.mjs';
import { ACCOUNT_MENU, submitSignIn } from './person.mjs';

const ANN = { Username: 'ann', Password: 'secret' };
const MFA = { duo: DUO, okta: OKTA, pingid: { settings_file_base64: btoa(PING_SETTINGS) } };

describe('a person signs in through another service', () => {
  const folder = mkdtempSync(join(tmpdir(), 'coffer-logins-'));
  let browser, ca, providers, ldap, radius, server, page;

  const write = async (path, body) => (await must(server, 'POST', path, body))?.data;
  const enable = (path, type = path) => write(`sys/auth/${path}`, { type, config: { listing_visibility: 'unauth' } });
  const choose = async (method, url = server.url) => {
    await page.goto(`${url}/ui/`);
    await page.getByRole('combobox', { name: 'Method' }).selectOption(method);
  };
  const open = async (method) => {
    ({ page } = await openPage(browser));
    await choose(method);
  };
  const fails = (text) => page.getByRole('alert').filter({ hasText: text }).waitFor();
  const signedInAs = (name) => page.getByRole('button', { name: ACCOUNT_MENU }).filter({ hasText: name }).waitFor();

  before(async () => {
    browser = await openChromium();
    ca = await certify('CN=CA', { authority: true });
    const tls = await certify('CN=server', { issuer: ca, names: [{ type: 'ip', value: '127.0.0.1' }] });
    for (const [name, pem] of Object.entries({ ca: ca.certPem, cert: tls.certPem, key: tls.keyPem }))
      writeFileSync(join(folder, `${name}.pem`), pem);
    providers = await startProviders(tls);
    ldap = await runSlapd({ ldif: LDIF });
    radius = await runFreeradius('shared', { ann: 'secret' });
    server = await startServer(coffer, 'coffer', folder, {}, 'ui = true');
  });
  afterEach(() => page?.context().close());
  after(async () => {
    await browser?.close();
    await Promise.all([server?.stop(), providers?.stop(), ldap?.program.remove(), radius?.program.remove()]);
    rmSync(folder, { recursive: true, force: true });
  });

  for (const [type, config] of Object.entries({
    ldap: () => ({ url: `ldap://127.0.0.1:${ldap.port}`, userdn: 'dc=example,dc=com' }),
    radius: () => ({ host: '127.0.0.1', port: radius.port, secret: 'shared' }),
  }))
    it(`with ${type}, after a wrong password`, async () => {
      await enable(type);
      await write(`auth/${type}/config`, config());
      await write(`auth/${type}/users/ann`, { policies: 'default' });
      await open(type);
      await submitSignIn(page, { ...ANN, Password: 'wrong' });
      await fails('The username or password is incorrect.');
      await submitSignIn(page, { Password: 'secret' });
      await signedInAs('ann');
    });

  it('with Okta and its code', async () => {
    await enable('okta');
    await write('auth/okta/config', { org_name: OKTA.org_name, base_url: OKTA.base_url });
    const factors = [{ id: 'totp', factorType: 'token:software:totp', provider: 'OKTA' }];
    providers.oktaUser = { status: 'MFA_REQUIRED', factors };
    await open('okta');
    await submitSignIn(page, { ...ANN, 'MFA code': '123 456' });
    await signedInAs('ann');
    assert.equal(providers.requests.at(-1).sent.passCode, '123456');
  });

  it('with a client certificate', async () => {
    await enable('cert');
    await write('auth/cert/certs/staff', { certificate: ca.certPem });
    await open('cert');
    await submitSignIn(page, {});
    await fails(/certificate|tls/i);
    await page.context().close();
    const { certPem, keyPem } = await certify('CN=ann', { issuer: ca });
    const origin = `https://127.0.0.1:${server.tlsPort}`;
    const clientCertificates = [{ origin, cert: Buffer.from(certPem), key: Buffer.from(keyPem) }];
    // The browser does not know the test's CA.
    page = await browser.newPage({ clientCertificates, ignoreHTTPSErrors: true });
    page.setDefaultTimeout(120_000);
    await choose('cert', origin);
    await submitSignIn(page, {});
    await signedInAs('(cert)');
  });

  for (const [type, settings] of Object.entries(MFA))
    it(`with a push of ${type}, and tells a denial from an outage`, async () => {
      const mount = `${type}-users`;
      await enable(mount, 'userpass');
      for (const name of ['ann', 'denying']) await write(`auth/${mount}/users/${name}`, { password: 'secret' });
      const { accessor } = (await must(server, 'GET', `sys/auth/${mount}`)).data;
      const username_format = `{{identity.entity.aliases.${accessor}.name}}`;
      const { method_id } = await write(`identity/mfa/method/${type}`, { ...settings, username_format });
      await write(`identity/mfa/login-enforcement/${type}`, {
        mfa_method_ids: [method_id],
        auth_method_accessors: [accessor],
      });
      const back = () => page.getByRole('button', { name: 'Sign in another way' });
      const pushTo = async (Username) => {
        await submitSignIn(page, { ...ANN, Username });
        await back().waitFor();
        await submitSignIn(page, {});
      };
      await open(mount);
      await pushTo('denying');
      await fails('The MFA provider did not approve it');
      await back().click();
      providers.outage = [500, 'down'];
      await pushTo('ann');
      await fails('The MFA provider gave no result');
      providers.outage = undefined;
      await submitSignIn(page, {});
      await signedInAs('ann');
    });
});
