/** DR replication in the web UI: two clusters are linked, and the secondary is promoted. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { openChromium } from '../harness/chromium.mjs';
import { Cluster, must } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { HANDS } from './hands.mjs';
import { signInByToken } from './person.mjs';

const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

async function assertAccessible(page, name) {
  const folder = process.env.COFFER_PICTURES;
  if (folder) await page.screenshot({ path: join(folder, `replication-${name}.png`), fullPage: true });
  assert.deepEqual(
    await page.evaluate(`${AXE}; axe.run().then(({ violations }) => violations.map(({ id }) => id))`),
    [],
  );
}

describe('the Replication page', () => {
  const sites = [];
  let browser, a, b;

  async function open(cluster) {
    const [{ url }] = cluster.nodes;
    const page = await (await browser.newContext()).newPage();
    const signIn = (token) => signInByToken(page, `${url}/ui/replication`, token);
    await signIn(cluster.token);
    return { url, page, signIn, keyboard: HANDS.keyboard(page), mouse: HANDS.mouse(page) };
  }

  async function activationToken(id = 'dr') {
    await a.mouse.type('Secondary ID', id);
    const created = a.page.waitForResponse('**/secondary-token');
    await a.keyboard.press('Create activation token');
    const { token } = (await (await created).json()).wrap_info;
    await a.page.getByText(`Replication page of ${id} within`).waitFor();
    await a.page.getByRole('button', { name: 'Reveal activation token' }).waitFor();
    await a.keyboard.press('Reveal activation token');
    assert.equal(await a.page.getByLabel('Value of activation token').textContent(), token);
    return token;
  }

  async function enableSecondary(token) {
    await b.page.getByLabel('Activation token from the primary').fill(token);
    await b.keyboard.press('Enable as secondary');
    await b.page.getByRole('dialog').waitFor();
    await b.keyboard.press('Replace all data');
  }

  const isReady = () => b.page.getByRole('row', { name: 'Ready to promote yes' }).waitFor();

  before(async () => {
    browser = await openChromium();
    const settings = 'ui = true\nenable_unauthenticated_access = ["generate-operation-token"]\n';
    for (let site = 0; site < 2; site++) sites.push(await Cluster.start({ nodes: 1, settings }));
    [a, b] = [await open(sites[0]), await open(sites[1])];
  });
  after(async () => {
    await browser?.close();
    for (const site of sites) await site.stop();
  });

  it('offers to end a quarantine', async () => {
    const status = await sites[0].must('GET', 'sys/replication/dr/status');
    const paused = { data: { ...status.data, paused: 'restored', paused_by: 'restore-hold' } };
    await a.page.route('**/v1/sys/replication/dr/status', (route) => route.fulfill({ json: paused }));
    await a.page.route('**/v1/sys/storage/raft/restore-hold', (route) =>
      route.fulfill({ json: { data: { held: true } } }),
    );
    await a.page.reload();
    await a.page.getByRole('button', { name: /^Take over/ }).waitFor();
    await a.page.unrouteAll();
    await a.page.reload();
  });

  it('links two clusters', async () => {
    await a.page.getByRole('button', { name: 'Enable as primary' }).waitFor();
    await assertAccessible(a.page, 'disabled');
    await a.keyboard.press('Enable as primary');
    const download = a.page.waitForEvent('download');
    await a.mouse.press('Take a snapshot');
    await download;
    assert.equal((await sites[0].must('GET', 'sys/replication/dr/status')).data.mode, 'disabled');
    await a.keyboard.press('Enable');
    await a.page.getByText('There is no secondary yet.').waitFor();
    await enableSecondary('<b>wrong</b>');
    await b.page.getByText(/The request failed.*token/).waitFor();
    await enableSecondary(await activationToken());
    await isReady();
    await a.page.getByRole('row', { name: /^dr .* connected/ }).waitFor();
    await assertAccessible(a.page, 'primary');
  });

  it('shows a conflict with another primary, and how to settle it', async () => {
    const path = 'sys/replication/dr/status';
    const { data } = await must(a, 'GET', path);
    const json = { data: { ...data, conflicting_primaries: ['far'] } };
    await a.page.route(`**/${path}`, (route) => route.fulfill({ json }));
    const alert = a.page.getByRole('alert').filter({ hasText: /This cluster and far.*update-primary/ });
    await alert.waitFor();
    await assertAccessible(a.page, 'conflict');
    await a.page.unroute(`**/${path}`);
    await alert.waitFor({ state: 'detached' });
  });

  it('shows a drill, revokes its secondary, and links it again', async () => {
    const { token } = sites[0];
    await must({ url: b.url, token }, 'POST', 'sys/replication/dr/secondary/disable', {});
    await b.page.context().clearCookies();
    await b.signIn(token);
    await b.page.getByText('This cluster is a drill copy').waitFor();
    await b.mouse.press('Resume');
    await b.page.getByRole('dialog').getByRole('button', { name: 'Resume' }).click();
    await b.page.getByText('This cluster is a drill copy').waitFor({ state: 'detached' });
    await a.mouse.press('Revoke dr');
    await a.mouse.press('Revoke');
    await a.page.getByText('There is no secondary yet.').waitFor();
    await a.page.reload();
    await b.mouse.press(/^Force/);
    await enableSecondary(await activationToken());
    await isReady();
  });

  it("promotes the secondary with its key holders' operation token", async () => {
    await sites[0].kill(sites[0].nodes[0]);
    const generate = (step, body) =>
      must(b, 'POST', `sys/replication/dr/secondary/generate-operation-token/${step}`, body);
    const { nonce, otp } = await generate('attempt', {});
    const { encoded_token: encoded } = await generate('update', { nonce, key: sites[1].keys[0] });
    const { token } = (await must(b, 'POST', 'sys/decode-token', { encoded_token: encoded, otp })).data;
    await b.page.context().clearCookies();
    await b.page.reload();
    await isReady();
    await b.keyboard.press('Promote after a disaster');
    await b.keyboard.type('DR operation token, or a token of the primary', token);
    await assertAccessible(b.page, 'secondary');
    await b.keyboard.press('Promote');
    await b.page.getByRole('dialog').waitFor();
    await b.keyboard.press('Promote');
    await b.page.getByRole('button', { name: 'Sign in', exact: true }).waitFor();
    await b.signIn(sites[0].token);
    await b.page.getByText('This cluster is the DR primary.').waitFor();
    await b.mouse.type('Secondary ID', 'new');
    await b.mouse.press('Create activation token');
    await b.page.getByText(/^Warning: .*fence/).waitFor();
    await b.mouse.press('Disable…');
    await b.mouse.press('Disable replication');
    await b.page.getByText('It is not enabled.').waitFor();
  });

  it('links a performance secondary, works there, and shows until when a revoked one may serve', async () => {
    sites.push(await Cluster.start({ nodes: 1, settings: 'ui = true\n' }));
    [a, b] = [b, await open(sites[2])];
    await a.mouse.press('Enable as primary');
    await a.mouse.press('Enable');
    await a.mouse.press(/^Performance secondary/);
    await a.page.getByLabel(/^Maximum staleness/).fill('1h');
    await enableSecondary(await activationToken('eu'));
    await a.page.getByRole('row', { name: /^eu performance, up to 3600 s stale .* connected/ }).waitFor();
    await assertAccessible(a.page, 'performance-primary');
    await eventually(
      'it serves',
      async () => (await must(b, 'GET', 'sys/replication/performance/status')).data.serving,
    );
    await b.page.context().clearCookies();
    await b.signIn(sites[0].token);
    await b.page.getByRole('row', { name: /^Staleness .* of at most 3600/ }).waitFor();
    await assertAccessible(b.page, 'performance-secondary');
    await a.mouse.press('Revoke eu');
    await a.mouse.press('Revoke');
    await a.page.getByText(/"eu" may serve its copy until/).waitFor();
    await b.page.getByText('Reason: the primary rejects it.').waitFor();
  });
});
