/** A Vault moves in by the web interface, also through a standby and past the end of a node. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { Cluster, must, startDevServer } from '../harness/cluster.mjs';
import { ENTITY, TOKEN, filledVault } from '../operations/filled-vault.mjs';
import { Hopeless, eventually, freePort } from '../harness/program.mjs';
import { assertNowhere, signInByToken } from './person.mjs';

/** A node can be killed before all of them are here. */
const SECRETS = 1000;
/** Long enough for all of them on a machine that is busy with other tests, in milliseconds. */
const ALL_MS_MAX = 300_000;

const textOf = (share) => Buffer.from(share).toString('base64');

describe('moving in by the web interface', () => {
  let folder;
  let snapshot;
  let keys;
  let cluster;
  let browser;
  let page;

  const read = async (path, token = cluster.token) =>
    (await cluster.request(await cluster.active(), 'GET', path, { token })).body?.data;
  const says = (text, options) => page.locator('.head').getByText(text).waitFor(options);
  const button = (name) => page.getByRole('button', { name, exact: true });
  const sendFile = async (file) => {
    await page.getByLabel('Raft snapshot').setInputFiles(file);
    await button('Read the snapshot').click();
  };
  const giveKeys = async (all) => {
    for (const [at, key] of all.entries()) await page.getByLabel(`Unseal key ${at + 1} of ${all.length}`).fill(key);
    await button('Open the snapshot').click();
  };
  const takeOver = async () => {
    await button('Start import').click();
    await button('Import').click();
  };
  const picture = (name) =>
    process.env.COFFER_PICTURES &&
    page.screenshot({ fullPage: true, path: join(process.env.COFFER_PICTURES, `import-${name}.png`) });
  /** What imports have left in the folders of the nodes. */
  const leftOvers = () => cluster.nodes.flatMap((node) => readdirSync(node.folder).filter((name) => name === 'import'));

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'coffer-moving-'));
    snapshot = join(folder, 'vault.snap');
    const { server } = await filledVault();
    for (let number = 0; number < SECRETS; number++) server.put(`logical/uuid-first/many/${number}`, { number });
    await server.save(snapshot);
    keys = server.shares.slice(0, 2).map(textOf);
    browser = await openChromium();
    cluster = await Cluster.start({ settings: 'ui = true\n' });
    const device = { type: 'file', options: { file_path: join(cluster.folder, 'audit.log') } };
    await cluster.request(await cluster.active(), 'POST', 'sys/audit/file', { body: device });
    ({ page } = await openPage(browser));
    const [standby] = await cluster.standbys();
    await signInByToken(page, `${standby.url}/ui/`, cluster.token);
    await page.getByRole('link', { name: 'Import' }).click();
    await button('Read the snapshot').waitFor();
  });
  after(async () => {
    await browser?.close();
    await cluster?.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  it('says what is wrong with a source, and changes nothing', async () => {
    const broken = join(folder, 'broken.snap');
    const whole = readFileSync(snapshot);
    writeFileSync(broken, whole.subarray(0, whole.length / 2));
    await sendFile(broken);
    await says(/The import failed: the file is not a complete snapshot/);

    await page.getByRole('radio', { name: 'Running server' }).click();
    await page.getByLabel('Address').fill(`http://127.0.0.1:${await freePort()}`);
    await page.getByLabel('Root token of that server').fill('their-token');
    await button('Read the server').click();
    await says(/connection refused\. Nothing was changed/);
    await assertNowhere(page, 'their-token');
    assert.equal(await read('sys/policies/acl/app'), undefined);
    assert.deepEqual(leftOvers(), []);
  });

  it('takes other keys after wrong ones, and shows the report before anything is changed', async () => {
    await page.getByRole('radio', { name: 'Snapshot' }).click();
    await sendFile(snapshot);
    const { server: other } = await filledVault();
    await giveKeys(other.shares.slice(0, 2).map(textOf));
    await page.getByText('Could not open the snapshot: the unseal keys do not decrypt this snapshot.').waitFor();
    await giveKeys(keys);
    await says('Review what will and will not be imported. Nothing is changed yet.');
    await page.getByRole('row', { name: /strange.*Coffer does not support the type made-at-home/ }).waitFor();
    await page.getByRole('row', { name: /team\/ \(kv\) secrets with all versions 1 new/ }).waitFor();
    for (const key of keys) await assertNowhere(page, key);
    await button('Dry run').click();
    await says('The dry run rejected 0 items. Nothing is changed yet.', { timeout: ALL_MS_MAX });
    await page.getByRole('row', { name: /^first\/ \(kv\) 1,0\d\d 0 0 0 0$/ }).waitFor();
    await picture('dry-run');
    assert.equal(await read('sys/policies/acl/app'), undefined);
  });

  it('tells of a node that was killed meanwhile, and goes on when it is begun again', async () => {
    await takeOver();
    const active = await cluster.active();
    // The mount is the first thing: some of its secrets have to be there, too.
    await says(/Importing first\/ \(kv\): \d\d+ items/);
    await cluster.kill(active);
    await says('The import was interrupted');
    await cluster.restart(active);
    await sendFile(snapshot);
    await giveKeys(keys);
    await takeOver();
    const isDone = async () => {
      const { state, error } = await read('sys/import-job');
      if (state === 'failed') throw new Hopeless(error);
      return state === 'done';
    };
    await eventually('the import is done', isDone, ALL_MS_MAX);
    await says(/^Done: [\d,]+ items imported[^.]*\.\s*$/);

    const { keys: many } = await read('first/many?list=true');
    assert.equal(many.length, SECRETS);
    assert.equal((await read('auth/token/lookup-self', TOKEN)).entity_id, ENTITY);
    assert.deepEqual(leftOvers(), []);
    const audited = readFileSync(join(cluster.folder, 'audit.log'), 'utf8');
    assert.match(audited, /"path":"sys\/import-job\/keys"/);
    for (const text of [...keys, 'their-token']) assert.ok(!(audited + cluster.logs(1e9)).includes(text));
  });

  it('compares with a running server, and shows no secret', async () => {
    const source = await startDevServer();
    try {
      await must(source, 'POST', 'sys/mounts/first', { type: 'kv' });
      await must(source, 'POST', 'first/many/7', { number: 'their-secret' });
      const { client_token: token } = (await must(source, 'POST', 'auth/token/create', {})).auth;
      await button('Verify…').click();
      await page.getByLabel('Address').fill(source.url);
      await page.getByLabel('Root token of that server').fill(token);
      await button('Compare').click();
      await says('Verification failed: there are differences.');
      const { verification } = await read('sys/import-job');
      assert.ok(verification.tables[0].omitted > SECRETS / 2);
      await page.getByRole('row', { name: 'first/many/0 only in Coffer' }).waitFor();
      const kept =
        readFileSync(join(cluster.folder, 'audit.log'), 'utf8') + cluster.logs(1e9) + JSON.stringify(verification);
      for (const text of [token, 'their-secret']) {
        await assertNowhere(page, text);
        assert.ok(!kept.includes(text));
      }
    } finally {
      await source.stop();
    }
  });

  it('evaluates an audit log', async () => {
    const auth = { display_name: '<b>ci</b>', token_policies: ['default'], policy_results: { allowed: true } };
    const request = { id: '1', operation: 'update', path: 'first/a', data: { password: 'their-secret' } };
    const buffer = Buffer.from(`${JSON.stringify({ type: 'request', auth, request })}\n{"type":\n`);
    await button('Verify…').click();
    await page.getByRole('radio', { name: 'Audit log' }).click();
    await page.getByLabel('Audit log of Vault').setInputFiles({ name: 'audit.log', mimeType: 'text/plain', buffer });
    await button('Evaluate').click();
    await page.getByRole('row', { name: 'update first/a 1 default <b>ci</b>' }).waitFor();
    await page.getByRole('row', { name: '2 the line is not valid JSON' }).waitFor();
    await picture('audit-log');
    assert.ok(!readFileSync(join(cluster.folder, 'audit.log'), 'utf8').includes('their-secret'));
    assert.deepEqual(leftOvers(), []);
  });

  it('forces the cut-over of an unfinished import only after a further confirmation', async () => {
    const hold = await read('sys/import-hold');
    const [{ source }] = hold.mounts;
    const unfinished = { data: { ...hold, unfinished: [source], left_behind: [] } };
    await page.route('**/v1/sys/import-hold', (route) => route.fulfill({ json: unfinished }));
    await page.route('**/v1/sys/import-cut-over', (route) => route.fulfill({ status: 400, json: { errors: ['no'] } }));
    await page.reload();
    await button('Cut over…').click();
    await page.getByLabel('The source server is stopped or sealed').check();
    assert.ok(await button('Cut over').isDisabled());
    await page.getByLabel(/Cut over regardless/).check();
    const sent = page.waitForRequest('**/v1/sys/import-cut-over');
    await button('Cut over').click();
    assert.deepEqual((await sent).postDataJSON(), { source, force: true });
    await button('Cancel').click();
    await page.unrouteAll();
    await page.reload();
  });

  it('holds the imported mounts until the cut-over is confirmed', async () => {
    assert.equal((await read('sys/import-hold')).held, true);
    await button('Cut over…').click();
    await page.getByText(/Stays behind in strange.*coffer plugin install/).waitFor();
    await page.getByLabel('The source server is stopped or sealed').check();
    assert.ok(await button('Cut over').isDisabled());
    await page.getByLabel(/Accept what stays behind in: .*strange/).check();
    await button('Cut over').click();
    await page.getByText('Cut over from the source').waitFor();
    assert.equal((await read('sys/import-hold')).held, false);
  });

  it('is offered to root tokens alone', async () => {
    const policy = 'path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }';
    const active = await cluster.active();
    await cluster.request(active, 'POST', 'sys/policies/acl/nearly', { body: { policy } });
    const { body } = await cluster.request(active, 'POST', 'auth/token/create', { body: { policies: ['nearly'] } });
    const { client_token: token } = body.auth;
    const refused = await cluster.request(active, 'GET', 'sys/import-job', { token });
    assert.equal(refused.status, 403);
    assert.match(refused.body.errors.join(), /only root tokens may/);
    await cluster.request(active, 'POST', 'sys/namespaces/tenant', { body: {} });
    for (const path of ['sys/import-job/verify', 'sys/import-job/verify-audit-log']) {
      const sent = { body: { address: active.url, token: 'their-token' } };
      assert.equal((await cluster.request(active, 'POST', path, { token, ...sent })).status, 403);
      assert.ok([400, 404].includes((await cluster.request(active, 'POST', `tenant/${path}`, sent)).status));
    }
    const { page: other } = await openPage(browser);
    await signInByToken(other, `${active.url}/ui/`, token);
    await other.getByRole('link', { name: 'Policies' }).waitFor();
    assert.equal(await other.getByRole('link', { name: 'Import' }).count(), 0);
  });
});
