/** Snapshots at the web interface: taken, taken by themselves, and put back. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { runPostgresqlWithPasswords } from '../../libs/testing/dist/databases/index.js';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { Cluster } from '../harness/cluster.mjs';
import { coffer } from '../harness/program.mjs';
import { Site } from '../harness/sites.mjs';
import { save } from '../harness/snapshots.mjs';
import { signInByToken } from './person.mjs';

describe('an operator with snapshots at the web interface', () => {
  let cluster;
  let browser;
  let page;
  let folder;
  let file;

  const ask = async (method, path, body) => (await cluster.must(method, path, body))?.data;
  const said = (text) => page.getByRole('status').filter({ hasText: text }).first().waitFor();

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'snapshots-'));
    browser = await openChromium();
    cluster = await Cluster.start({ nodes: 1, settings: 'ui = true\n' });
    await ask('POST', 'sys/mounts/secret', { type: 'kv', options: { version: '2' } });
    await ask('POST', 'secret/data/shop', { data: { pin: 'before' } });
    ({ page } = await openPage(browser));
    await signInByToken(page, `${cluster.nodes[0].url}/ui/snapshots`, cluster.token);
  });
  after(async () => {
    await browser?.close();
    await cluster?.stop();
    rmSync(folder, { recursive: true });
  });

  it('saves one as a file', async () => {
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('button', { name: 'Take a snapshot' }).click(),
    ]);
    assert.match(download.suggestedFilename(), /^coffer-\d{4}-\d\d-\d\d-\d{4}\.snap$/);
    file = join(folder, 'one.snap');
    await download.saveAs(file);
    await said('Snapshot taken.');
  });

  it('takes a command along that saves one', async () => {
    await page.getByText('Copy as a command').click();
    const environment = { VAULT_ADDR: cluster.nodes[0].url, VAULT_TOKEN: cluster.token, HOME: folder };
    const env = { ...environment, PATH: `${dirname(coffer)}:${process.env.PATH}` };
    for (const form of ['Command line', 'curl']) {
      await page.getByRole('radio', { name: form }).click();
      const command = await page.locator('.copy-as .snippet').innerText();
      execFileSync('sh', ['-c', command], { cwd: folder, env });
      assert.ok(readFileSync(join(folder, 'coffer.snap')).length > 1000, command);
      rmSync(join(folder, 'coffer.snap'));
    }
  });

  it('has the cluster take them by itself, and sees how the last one went', async () => {
    await page.getByRole('button', { name: 'New schedule' }).click();
    await page.getByLabel('Name', { exact: true }).fill('hourly');
    await page.getByLabel(/^Interval/).fill('1h');
    await page.getByLabel(/^Snapshots to keep/).fill('3');
    await page.getByLabel(/^Storage type/).selectOption('local');
    await page.getByLabel(/^Folder or key prefix/).fill(join(folder, 'own'));
    await page.getByRole('button', { name: 'Create schedule' }).click();
    await said('Created the schedule hourly.');
    await page.getByRole('row', { name: /^hourly taken and verified/ }).waitFor();
    assert.equal(readdirSync(join(folder, 'own')).length, 1);
    await page.getByRole('button', { name: 'Remove hourly' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Remove' }).click();
    await page.getByText('No snapshot schedule is configured.').waitFor();
  });

  it('refuses a file that is no snapshot, and says what another one replaces before it does', async () => {
    await ask('POST', 'secret/data/later', { data: { pin: 'after' } });
    await page.reload();
    const input = page.getByLabel('Snapshot file');
    const other = join(folder, 'other.txt');
    writeFileSync(other, 'no snapshot');
    await input.setInputFiles(other);
    await page.getByText('This file is not a snapshot.').waitFor();
    await input.setInputFiles(file);
    await page.getByText('1 secret changed since: later.').waitFor();
    await page.getByRole('button', { name: 'Restore' }).click();
    await page.getByText('All data written since then is lost').waitFor();
    await page.getByRole('dialog').getByRole('button', { name: 'Restore' }).click();
    await said('Restored on all nodes.');
    assert.deepEqual((await ask('GET', 'secret/data/shop')).data, { pin: 'before' });
    const answer = await cluster.request(await cluster.active(), 'GET', 'secret/data/later');
    assert.equal(answer.status, 404);
  });

  it('lists the database user that a restore leaves behind, until it is dismissed', async (t) => {
    const postgresql = await runPostgresqlWithPasswords();
    t.after(() => postgresql.program.remove());
    postgresql.run("CREATE ROLE keeper SUPERUSER LOGIN PASSWORD 'first'");
    const earlier = join(folder, 'earlier.snap');
    writeFileSync(earlier, await save(cluster, cluster.nodes[0]));
    await ask('POST', 'sys/mounts/database', { type: 'database' });
    await ask('POST', 'database/config/shop', {
      plugin_name: 'postgresql-database-plugin',
      connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${postgresql.port}/postgres?sslmode=disable`,
      username: 'keeper',
      password: 'first',
      allowed_roles: '*',
    });
    await ask('POST', 'database/roles/app', { db_name: 'shop', creation_statements: 'CREATE ROLE "{{name}}" LOGIN' });
    const { username } = await ask('GET', 'database/creds/app');
    await page.getByLabel('Snapshot file').setInputFiles(earlier);
    await page.getByRole('button', { name: 'Dry run' }).click();
    const preview = page.getByRole('region', { name: 'Result of the dry run' });
    await preview.getByRole('rowheader', { name: username }).waitFor();
    assert.equal((await ask('GET', 'database/roles/app')).db_name, 'shop');
    await page.getByRole('button', { name: 'Restore' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Restore' }).click();
    const list = page.getByRole('region', { name: 'Clean up after the restore' });
    await list.getByRole('rowheader', { name: username }).waitFor();
    await page.goto(`${cluster.nodes[0].url}/ui/`);
    await page.getByRole('link', { name: 'View snapshots' }).first().click();
    await list.getByRole('button', { name: username }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Dismiss' }).click();
    await list.getByRole('rowheader', { name: username }).waitFor({ state: 'detached' });
    await list.getByRole('button', { name: 'keeper' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Dismiss' }).click();
    await list.waitFor({ state: 'detached' });
    const listed = await cluster.request(cluster.nodes[0], 'GET', 'sys/storage/raft/restore-leftovers?list=true');
    assert.equal(listed.status, 404);
  });

  it("shows the server's warning about a saved one", async () => {
    const headers = { 'x-coffer-warning': 'Some records do not decrypt.' };
    await page.route('**/sys/storage/raft/snapshot', (route) => route.fulfill({ headers, path: file }), { times: 1 });
    await page.getByRole('button', { name: 'Take a snapshot' }).click();
    await page.getByRole('alert').filter({ hasText: 'with a warning. Some records do not decrypt.' }).waitFor();
  });

  it('can quarantine a forced restore, which checks the seal first', async (t) => {
    const other = await Site.start({ sealKey: 'a'.repeat(64) });
    t.after(() => other.stop());
    const foreign = join(folder, 'foreign.snap');
    writeFileSync(foreign, await save(other.cluster, other.nodes[0]));
    const restoreOnHold = async (path) => {
      await page.getByLabel('Snapshot file').setInputFiles(path);
      await page.getByLabel('Force').check();
      await page.getByRole('button', { name: 'Restore' }).click();
      const confirm = page.getByRole('dialog').getByRole('button', { name: 'Restore' });
      await page.getByLabel('Restore in quarantine').check();
      await confirm.click();
    };
    await restoreOnHold(foreign);
    await page.getByText(/Nothing was changed.*could not unseal.*select "Force" and "Skip the seal check"/).waitFor();
    await restoreOnHold(file);
    await page.getByRole('heading', { name: 'This cluster is in quarantine' }).waitFor();
    const isHeld = async () =>
      (await cluster.request(cluster.nodes[0], 'GET', 'sys/storage/raft/restore-hold')).body.data.held;
    assert.equal(await isHeld(), true);
    await page.getByRole('button', { name: 'Take over' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Take over' }).click();
    await said('This cluster has taken over.');
    assert.equal(await isHeld(), false);
  });
});
