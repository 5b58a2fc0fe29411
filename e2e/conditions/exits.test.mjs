/** Every pause and gate can be ended on a cluster with the chart's defaults, when no token is left. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { it } from 'node:test';
import { systemClock } from '../../libs/base/kernel/dist/index.js';
import { cleanEnvironment } from '../harness/cluster.mjs';
import { coffer, eventually } from '../harness/program.mjs';
import { DR, link } from '../harness/sites.mjs';
import { restore, save } from '../harness/snapshots.mjs';
import { startStore } from '../sync/mocks/index.mjs';
import { LOGIN, logIn, logOut, startChartSite } from './chart-site.mjs';

const HOUR_MS = 3_600_000;
const RELEASE = 'operator raft snapshot release-hold';

const read = async (site, path, options) => (await site.must('GET', path, undefined, options)).data;
const codesOf = async (site, token = site.cluster.token) =>
  (await read(site, 'sys/conditions', { token })).conditions
    .filter(({ status }) => status === 'active')
    .map(({ code }) => code);
const listed = (site, code, token) => eventually(code, async () => (await codesOf(site, token)).includes(code));
const keyVersion = async (site) => (await read(site, 'transit/keys/k')).latest_version;
const rotated = (site) => eventually('the key is rotated', async () => (await keyVersion(site)) > 1);

async function run({ cluster, nodes }, command, { token, exitCode = 0 } = {}) {
  const result = await cluster.cli(nodes.at(-1), command.split(' '), token);
  assert.equal(result.code, exitCode, result.stderr);
  return result;
}

/** @param whileDown changes the host */
async function restartWithoutTokens(site, whileDown) {
  await logOut(site);
  await Promise.all(site.nodes.map((node) => node.process.end()));
  await whileDown?.();
  await Promise.all(site.cluster.nodes.map((node) => site.cluster.launch(node)));
}

/** The administrator returns to a restarted cluster, and finds the condition. */
async function returnTo(site, code, whileDown) {
  await restartWithoutTokens(site, whileDown);
  await logIn(site);
  await listed(site, code);
}

/** A site with a transit key, and what makes its rotation due. */
async function startWithRotation(t, options) {
  let aheadMs = 0;
  const clock = { ...systemClock, nowMs: () => systemClock.nowMs() + aheadMs };
  const site = await startChartSite(t, { ...options, runtime: () => ({ clock }) });
  await site.must('POST', 'sys/mounts/transit', { type: 'transit' });
  await site.must('POST', 'transit/keys/k', { auto_rotate_period: '1h' });
  return { site, skip: (hours) => (aheadMs += hours * HOUR_MS) };
}

async function addSecondary(t, primary) {
  const secondary = await startChartSite(t);
  await link(primary, secondary, 'b', { force: true });
  return secondary;
}

/** Sync, a webhook in each of two namespaces, and a snapshot schedule. */
async function addDeliveries(t, site) {
  const store = await startStore('gh');
  const delivered = new Set();
  const receiver = createServer((request, response) => response.end(() => delivered.add(request.url)));
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  t.after(() => Promise.all([store.close(), receiver.close()]));
  await site.must('POST', 'sys/events/config', { allowed_internal_addresses: ['127.0.0.1/32'] });
  await site.must('POST', 'sys/namespaces/team');
  await site.must('POST', 'team/sys/mounts/secret', { type: 'kv-v2' });
  await site.must('POST', 'secret/data/app', { data: { value: 'old' } });
  await site.must('POST', 'sys/sync/destinations/gh/ci', { ...store.fields, secret_name_template: '{{.SecretKey}}' });
  await site.must('POST', 'sys/sync/destinations/gh/ci/associations/set', { mount: 'secret', secret_name: 'app' });
  await eventually('it is synced', () => store.value('VALUE') === 'old');
  for (const at of ['', 'team/'])
    await site.must('POST', `${at}sys/events/webhooks/hook`, {
      url: `http://127.0.0.1:${receiver.address().port}/${at}`,
    });
  const folder = join(site.cluster.folder, 'snapshots');
  const schedule = { interval: '1h', storage_type: 'local', path_prefix: folder, local_max_space: 1e9 };
  await site.must('POST', 'sys/storage/raft/snapshot-auto/config/hourly', schedule);
  return { store, delivered, folder };
}

async function releaseOnTerminal({ cluster, nodes }, typed) {
  const env = { ...cleanEnvironment(), HOME: cluster.folder, VAULT_ADDR: nodes[0].url, VAULT_TOKEN: cluster.token };
  const terminal = spawn('script', ['-qec', `${coffer} ${RELEASE}`, '/dev/null'], { env, timeout: 60_000 });
  const closed = once(terminal, 'close');
  let text = '';
  terminal.stdout.on('data', (data) => (text += data));
  await eventually('it asks', () => text.includes('Type "yes"'));
  terminal.stdin.write(typed);
  assert.equal((await closed)[0], 0, text);
}

it('restore hold, with paused sync, webhooks and schedules', async (t) => {
  const lost = await startChartSite(t);
  const { store, delivered, folder } = await addDeliveries(t, lost);
  const archive = await save(lost.cluster, lost.nodes[0]);
  await lost.kill();
  rmSync(folder, { recursive: true, force: true });
  const site = await startChartSite(t);
  assert.equal((await restore(site.cluster, site.nodes[0], archive, { force: true, query: '?hold=true' })).status, 204);
  await logIn(site);
  await returnTo(site, 'restore-hold');
  delivered.clear();

  const { stdout, stderr } = await run(site, RELEASE);
  assert.equal(stdout, 'Success! Ended the quarantine.\n');
  assert.equal(stderr.match(/Still paused/g).length, 4, stderr);
  const { status, headers } = await site.request('DELETE', 'sys/storage/raft/restore-hold');
  assert.equal(status, 204);
  assert.match(headers.get('x-coffer-warning'), /sync-paused, webhook-paused, snapshot-paused/);

  const token = (await site.must('POST', 'auth/token/create', { policies: ['reader'] })).auth.client_token;
  for (const [path, text] of [
    ['sys/storage/*', /is unknown/],
    ['*', /Failed to resume team.*denied/],
  ]) {
    await site.must('PUT', 'sys/policy/reader', { policy: `path "${path}" { capabilities = ["read"] }` });
    await run(site, RELEASE, { token });
    assert.match((await run(site, `${RELEASE} -resume`, { token, exitCode: 2 })).stderr, text);
  }
  assert.deepEqual([existsSync(folder), delivered.size], [false, 0]);

  assert.equal((await run(site, `${RELEASE} -resume`)).stdout.match(/Resumed/g).length, 4);
  for (const at of ['', 'team/']) await site.must('POST', `${at}secret/data/app`, { data: { value: 'new' } });
  await eventually('all resume', () => store.value('VALUE') === 'new' && delivered.size === 2 && existsSync(folder));
  assert.deepEqual(await run(site, `${RELEASE} -resume`), {
    code: 0,
    stdout: 'The cluster is not in quarantine.\n',
    stderr: '',
  });
});

it('sync pause without a hold, on a terminal, which leaves sync disabled if it was', async (t) => {
  const site = await startChartSite(t);
  await addDeliveries(t, site);
  assert.equal((await restore(site.cluster, site.nodes[0], await save(site.cluster, site.nodes[0]))).status, 204);
  await returnTo(site, 'sync-paused');
  await site.must('POST', 'sys/sync/config', { disabled: true });
  for (const typed of ['\n', '\x04', 'yes\n']) {
    await releaseOnTerminal(site, typed);
    assert.equal((await codesOf(site)).includes('sync-paused'), typed !== 'yes\n');
  }
  assert.equal((await read(site, 'sys/sync/config')).disabled, true);
});

it('import hold, by way of the first recovery key and a root token', async (t) => {
  const mount = 'operation = "update"\npath = "sys/mounts/ssh"\ndata = { type = "ssh", import_hold = "source" }';
  const site = await startChartSite(t, { settings: `initialize "import" {\nrequest "held" {\n${mount}\n}\n}\n` });
  await site.must('POST', 'ssh/roles/r', { key_type: 'otp', default_user: 'app', cidr_list: '127.0.0.0/8' });
  await returnTo(site, 'import-hold');
  await site.refuses('POST', 'sys/import-cut-over', {}, 400, /root token/);
  const keys = await site.must('POST', 'sys/rotate/recovery/init', { secret_shares: 1, secret_threshold: 1 });
  const { nonce, otp } = await site.must('POST', 'sys/generate-root/attempt', {});
  const generated = await site.must('POST', 'sys/generate-root/update', { nonce, key: keys.data.keys[0] });
  const { stdout } = await run(site, `operator generate-root -decode=${generated.encoded_token} -otp=${otp}`);
  await site.must('POST', 'sys/import-cut-over', {}, { token: stdout.trim() });
  const { lease_id: id } = await site.must('POST', 'ssh/creds/r', { ip: '127.0.0.1' });
  await site.must('POST', 'sys/leases/revoke', { lease_id: id });
  assert.equal((await read(site, 'sys/import-hold')).held, false);
});

it("DR drill, which the manual's emergency policies can see", async (t) => {
  const site = await addSecondary(t, await startChartSite(t));
  await site.must('POST', `${DR}/secondary/disable`);
  await returnTo(site, 'dr-drill');
  for (const name of ['replication', 'incident-response']) {
    const page = readFileSync(new URL(`../../docs/operations/${name}.md`, import.meta.url), 'utf8');
    await site.must('PUT', `sys/policy/${name}`, { policy: /^path ".*?(?=^EOF|^```)/ms.exec(page)[0] });
    const { auth } = await site.must('POST', 'auth/token/create', { policies: [name] });
    assert.ok((await codesOf(site, auth.client_token)).includes('dr-drill'));
  }
  await site.must('POST', `${DR}/resume`);
  await site.cluster.ready();
  await addDeliveries(t, site);
});

for (const setting of ['never', 'startup', 'always'])
  it(`unconfirmed primary with require_confirmation=${setting}`, async (t) => {
    const site = await startChartSite(t);
    const secondary = await addSecondary(t, site);
    await site.must('POST', `${DR}/config`, { require_confirmation: setting });
    await restartWithoutTokens(site, () => secondary.kill());
    if (setting !== 'never') {
      await site.until('it waits', (status) => status.awaits_confirmation);
      await site.refuses(...LOGIN, 503, /dr-resume/, { token: '' });
      writeFileSync(join((await site.leader()).folder, 'dr-resume'), '');
    }
    await logIn(site);
    if (setting === 'never') {
      await listed(site, 'primary-unconfirmed');
      await site.must('POST', `${DR}/resume`);
    }
    await addDeliveries(t, site);
  });

it('clock hold', async (t) => {
  const { site, skip } = await startWithRotation(t);
  await returnTo(site, 'clock-hold', () => skip(72));
  assert.equal(await keyVersion(site), 1);
  await run(site, 'operator clock confirm -force');
  await rotated(site);
});

it('postponed rotations', async (t) => {
  const { site, skip } = await startWithRotation(t);
  const secondary = await addSecondary(t, site);
  await restartWithoutTokens(site, () => secondary.kill().then(() => skip(2)));
  await logIn(site);
  await site.must('POST', `${DR}/resume`);
  await run(site, 'operator clock confirm -force');
  await listed(site, 'rotation-postponed');
  await logOut(site);
  await logIn(site);
  assert.equal(await keyVersion(site), 1);
  await site.must('POST', `${DR}/primary/revoke-secondary`, { id: 'b' });
  await rotated(site);
});

it('format hold', async (t) => {
  // Only a root token may write this record, which stands for an upgrade from the previous release.
  const older = `operation = "update"\npath = "sys/raw/core/cluster/data-format"\ndata = { value = ${JSON.stringify('{"format":8}')} }`;
  const settings = `hold_data_format = true\nraw_storage_endpoint = true\ninitialize "old" {\nrequest "format" {\n${older}\n}\n}\n`;
  const site = await startChartSite(t, { settings });
  await returnTo(site, 'format-hold');
  const format = async () => (await site.cluster.must('GET', 'sys/upgrade/status')).data.data_format;
  assert.equal(await format(), 8);
  await site.must('POST', 'sys/upgrade/finalize');
  assert.equal(await format(), 9);
});

it('disk reserve', async (t) => {
  const site = await startChartSite(t);
  const [node] = site.nodes;
  const write = ['POST', 'secret/data/new', { data: { value: 1 } }];
  const reserve = (bytes) => () =>
    site.cluster.configure(Object.assign(node, { storageLines: `min_free_space = ${bytes}\n` }));
  await site.must('POST', 'secret/data/old', { data: { value: 1 } });
  await returnTo(site, 'disk-nearly-full', reserve(2 ** 50));
  await site.refuses(...write, 507, /nearly full/);
  await site.must('DELETE', 'secret/metadata/old');
  await restartWithoutTokens(site, reserve(2 ** 26));
  await logIn(site);
  await site.must(...write);
});
