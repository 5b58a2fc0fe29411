/** Conditions on the overview, and the production checks, from a real server. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { must, startDevServer } from '../harness/cluster.mjs';
import { HANDS } from './hands.mjs';
import { signInByToken } from './person.mjs';

const MARKUP = '<img src=x onerror=alert(1)>';
const QUOTA = 'sys/quotas/lease-count/logins';

describe('conditions and production checks in the web UI', () => {
  let server, browser, page, complaints;

  const api = async (method, path, body) => (await must(server, method, path, body))?.data;
  const see = (text, on = page) => on.getByText(text).first().waitFor();
  const rowOf = (code, on = page) => on.getByRole('listitem').filter({ has: on.getByText(code, { exact: true }) });

  async function pageWith(context, policy, namespace = '') {
    await api('POST', `${namespace}sys/policies/acl/own`, { policy });
    const { auth } = await must(server, 'POST', `${namespace}auth/token/create`, { policies: ['own'] });
    const { page: own } = await openPage(browser);
    context.after(() => own.context().close());
    await signInByToken(own, `${server.url}/ui/?namespace=${namespace}`, auth.client_token);
    return own;
  }

  before(async () => {
    browser = await openChromium();
    server = await startDevServer();
    await api('POST', 'sys/namespaces/team', {});
    await api('POST', 'team/sys/auth/staff', { type: 'userpass' });
    ({ page, complaints } = await openPage(browser));
    await signInByToken(page, `${server.url}/ui/`, server.token);
  });
  after(async () => {
    await browser?.close();
    await server?.stop();
  });

  it('shows a condition until it clears, without running the checks again', async () => {
    await see(/Production checks: \d+ failed/);
    const runs = [];
    page.on('request', (request) => request.url().endsWith('sys/checks') && runs.push(request.url()));
    await api('POST', 'sys/auth/userpass', { type: 'userpass' });
    await api('POST', QUOTA, { path: 'auth/userpass/', max_leases: 1 });
    await api('POST', 'auth/userpass/users/ann', { password: 'p' });
    await api('POST', 'auth/userpass/login/ann', { password: 'p' });
    const list = page.getByRole('region', { name: 'Conditions' });
    await see(`lease-quota-full · cluster · ${QUOTA} · since`, list);
    const [{ severity, message, effect, remedy }] = (await api('GET', 'sys/conditions')).conditions;
    for (const text of [severity, message, effect, remedy]) await see(text, list);
    const runbook = new URL(await list.getByRole('link', { name: 'Runbook' }).getAttribute('href'), server.url);
    assert.ok((await (await fetch(runbook)).text()).includes(`id="${runbook.hash.slice(1)}"`));
    await api('DELETE', QUOTA);
    await list.waitFor({ state: 'detached' });
    assert.deepEqual(runs, []);
  });

  it('lists each check, and acknowledges and reopens one by keyboard', async () => {
    const hand = HANDS.keyboard(page);
    const stored = async () =>
      (await api('GET', 'sys/checks')).checks.find(({ code }) => code === 'tls').acknowledgement;
    await hand.press('View checks');
    await hand.press('Run again');
    for (const { code, result, findings } of (await api('GET', 'sys/checks')).checks)
      for (const text of [new RegExp(`^${result}$`), ...findings.map(({ remedy }) => remedy)])
        await see(text, rowOf(code));
    await hand.press('Acknowledge tls');
    await hand.type(/^Reason/, MARKUP);
    await hand.type(/^Duration/, '30d');
    await hand.press('Acknowledge');
    await see(MARKUP, rowOf('tls'));
    const { acknowledged_at: start, expires_at: end } = await stored();
    assert.equal(Date.parse(end) - Date.parse(start), 30 * 86_400_000);
    await hand.press('Undo tls');
    await hand.press('Undo');
    await see(/^failed$/, rowOf('tls'));
    assert.equal(await stored(), null);
    assert.deepEqual(complaints, []);
  });

  it('leads to an affected mount in another namespace', async () => {
    await page.locator('.finding', { hasText: 'namespace team' }).getByRole('link', { name: 'View the mount' }).click();
    await page.getByRole('heading', { name: 'auth/staff/' }).waitFor();
    assert.equal(new URL(page.url()).searchParams.get('namespace'), 'team');
  });

  it('shows a tenant its own checks, and no action that it may not take', async (context) => {
    const tenant = await pageWith(context, 'path "sys/checks" { capabilities = ["read", "sudo"] }', 'team/');
    await HANDS.mouse(tenant).press('View checks');
    await see('auth/staff/', rowOf('password-mfa', tenant));
    await tenant.waitForLoadState('networkidle');
    assert.doesNotMatch(await tenant.getByRole('main').innerText(), /Acknowledge|(?<!another )TLS|namespace root/);
  });

  it('names the rights that an older policy lacks, and falls back to the health of the node', async (context) => {
    const narrow = await pageWith(context, 'path "sys/metrics" { capabilities = ["read"] }');
    await see('Some checks were skipped.', narrow);
    await see('needs the read capability on sys/conditions', narrow);
    await see('needs the read and sudo capabilities on sys/checks', narrow);
    const [{ findings }] = (await api('GET', 'sys/checks')).checks.filter(({ result }) => result === 'failed');
    const command = 'coffer operator clock confirm';
    const conditions = [{ ...findings[0], severity: 'critical', message: MARKUP, command }];
    await narrow.route(/sys\/health\?conditions=true/, (route) => route.fulfill({ json: { conditions } }));
    await see(MARKUP, narrow);
    await see('Critical. One issue needs attention.', narrow);
    await narrow.context().grantPermissions(['clipboard-read', 'clipboard-write']);
    await HANDS.keyboard(narrow).press(/^Copy the command for/);
    await see('Copied', narrow);
    assert.equal(await narrow.evaluate(() => navigator.clipboard.readText()), command);
  });
});
