/** "Try it" at the web interface: whether a login lets somebody in, and whether a service lets an engine in. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { SLAPD_ADMIN, runSlapd } from '../../libs/testing/dist/databases/index.js';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { must, startDevServer } from '../harness/cluster.mjs';
import { root } from '../harness/program.mjs';
import { assertNowhere, signInByToken } from './person.mjs';

const [PEOPLE, GROUPS] = ['ou=people', 'ou=groups'].map((unit) => `${unit},dc=example,dc=com`);

describe('who tries something at the web interface', () => {
  let server;
  let browser;
  let page;
  let slapd;

  const ask = async (method, path, body) => (await must(server, method, path, body))?.data;
  const found = (text) => page.getByRole('status').filter({ hasText: text }).waitFor();
  const tryAs = async (name, password) => {
    await page.getByLabel('username').fill(name);
    await page.getByLabel('password').fill(password);
    await page.getByRole('button', { name: 'Test' }).click();
  };

  before(async () => {
    slapd = await runSlapd({ ldif: readFileSync(join(root, 'e2e/conformance/services/ldap.ldif'), 'utf8') });
    browser = await openChromium();
    server = await startDevServer();
    const url = `ldap://127.0.0.1:${slapd.port}`;
    const binding = { url, binddn: SLAPD_ADMIN.dn, bindpass: SLAPD_ADMIN.password, userdn: PEOPLE };
    await ask('POST', 'sys/auth/ldap', { type: 'ldap' });
    await ask('POST', 'auth/ldap/config', { ...binding, groupdn: GROUPS, userattr: 'uid' });
    await ask('POST', 'auth/ldap/groups/engineers', { policies: 'shop' });
    await ask('POST', 'sys/mounts/accounts', { type: 'ldap' });
    await ask('POST', 'accounts/config', binding);
    ({ page } = await openPage(browser));
    await signInByToken(page, `${server.url}/ui/engines`, server.token);
  });
  after(async () => {
    await browser?.close();
    await server?.stop();
    await slapd?.program.remove();
  });

  it('learns what somebody would get by a login, and leaves no session', async () => {
    await page.getByRole('link', { name: 'Test, auth/ldap/' }).click();
    const before = (await ask('GET', 'auth/token/accessors?list=true')).keys.length;
    await tryAs('ann', 'not-anns');
    await page.getByText('The request failed. ldap operation failed: failed to bind as user.').waitFor();
    await assertNowhere(page, 'not-anns');
    await tryAs('ann', 'ann-pw');
    await found(/Login succeeded, with the policies default and shop/);
    await assertNowhere(page, 'hvs.');
    // Such a token may not end itself.
    await ask('POST', 'auth/ldap/config', { token_no_default_policy: true });
    await tryAs('ann', 'ann-pw');
    await found(/Login succeeded, with the policies shop/);
    assert.equal((await ask('GET', 'auth/token/accessors?list=true')).keys.length, before);
  });

  it('learns whether a service answers', async () => {
    await page.goto(`${server.url}/ui/engines`);
    const button = page.getByRole('button', { name: 'Test, accounts/' });
    await button.click();
    await found('The connection and the credentials work.');
    await slapd.program.end('SIGKILL');
    await button.click();
    await found('ECONNREFUSED');
    await page.getByRole('link', { name: 'Test, auth/ldap/' }).click();
    await tryAs('ann', 'ann-pw');
    await page.getByText('ECONNREFUSED').waitFor();
  });
});
