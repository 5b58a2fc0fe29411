/** The guards of an upgrade, without older programs: this build runs in the test's process, and is told of one. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { it } from 'node:test';
import { parse } from 'yaml';
import { FormatKeeper } from '../../libs/node/dist/format-keeper.js';
import { PeerFormats } from '../../libs/node/dist/peer-formats.js';
import { NodeReplication } from '../../libs/node/dist/replication/node-replication.js';
import { DATA_FORMAT } from '../../libs/node/dist/version.js';
import { eventually, root } from '../harness/program.mjs';
import { Site } from '../harness/sites.mjs';
import { restore, save } from '../harness/snapshots.mjs';
import { latestRelease } from './releases.mjs';

const RECORD = 'sys/raw/core/cluster/data-format';
const OLDER_MEMBER = /may not support .* upgrade or remove node-old/;

/** What the latest release would ignore. These fields store nothing, and their role does not exist. */
const ROTATE = 'database/rotate-role/none';
const NEW_FIELDS = [{ force: true }, { revoke_former: true }];

async function start(t, settings = '', nodes = 1) {
  const site = await Site.start({ nodes, runtime: () => ({}), settings: `raw_storage_endpoint = true\n${settings}` });
  t.after(() => site.stop());
  return site;
}

/** @returns {Promise<Map<string, number>>} the formats of the other members, which the test may change */
async function addOlderMember(t, site, format) {
  const members = new Map([['node-old', format]]);
  t.mock.method(PeerFormats.prototype, 'members', () => members);
  await site.must('PUT', RECORD, { value: JSON.stringify({ format }) });
  // A snapshot makes the node read the record again.
  await save(site.cluster, site.nodes[0]);
  return members;
}

it('rejects new features beside an older member', async (t) => {
  const site = await start(t);
  await site.must('POST', 'sys/mounts/database', { type: 'database' });
  await addOlderMember(t, site, DATA_FORMAT - 1);
  for (const fields of NEW_FIELDS) await site.refuses('POST', ROTATE, fields, 400, OLDER_MEMBER);
  await site.refuses('POST', ROTATE, {}, 400, /role/);
});

it('raises the format only once members and secondaries support it', async (t) => {
  const site = await start(t);
  const members = await addOlderMember(t, site, DATA_FORMAT - 1);
  members.set('node-old', DATA_FORMAT);
  const { mock } = t.mock.method(NodeReplication.prototype, 'olderSites', () => ['site b']);
  await site.refuses('PUT', 'sys/upgrade/finalize', undefined, 400, /upgrade or remove site b/);
  mock.restore();
  await site.must('PUT', 'sys/upgrade/finalize');
  assert.deepEqual(JSON.parse((await site.must('GET', RECORD)).data.value), { format: DATA_FORMAT });
});

it('restores no snapshot that a member could not read', async (t) => {
  const site = await start(t);
  const archive = await save(site.cluster, site.nodes[0]);
  await addOlderMember(t, site, DATA_FORMAT - 1);
  for (const force of [false, true])
    assert.match((await restore(site.cluster, site.nodes[0], archive, { force })).text, OLDER_MEMBER);
});

it('forwards only an exact rollback to an older active node', async (t) => {
  const site = await start(t, '', 2);
  const members = await addOlderMember(t, site, DATA_FORMAT - 1);
  const [active, [standby]] = [await site.leader(), await site.cluster.standbys()];
  const archive = await save(site.cluster, active);
  const restoreWith = (options) => restore(site.cluster, standby, archive, options);
  members.set(active.id, DATA_FORMAT - 1);
  for (const force of [false, true]) assert.match((await restoreWith({ force })).text, /active node .* would lose/);
  assert.equal((await restoreWith({ token: 'invalid' })).status, 403);
  assert.equal((await restoreWith({ query: '?repeat_revocations=false' })).status, 204);
  await site.cluster.ready();
  members.set(active.id, DATA_FORMAT);
  assert.equal((await restoreWith({})).status, 204);
});

it('lets no older node join', async (t) => {
  const site = await start(t);
  const { cluster } = site;
  const { admit } = FormatKeeper.prototype;
  t.mock.method(FormatKeeper.prototype, 'admit', function (format) {
    return admit.call(this, format - 1);
  });
  const node = await cluster.place('node-old');
  cluster.configure(node);
  await cluster.launch(node);
  await eventually(
    'it finds the cluster',
    async () => (await cluster.request(node, 'GET', 'sys/seal-status')).body.initialized,
  );
  await site.refuses('PUT', 'sys/unseal', { key: cluster.keys[0] }, 400, /upgrade it/, { node });
});

it('does not start on the data of a newer format', async (t) => {
  const { cluster, nodes } = await start(t);
  await cluster.kill(nodes[0]);
  writeFileSync(join(nodes[0].folder, 'version.json'), JSON.stringify({ version: '99.0.0', format: DATA_FORMAT + 1 }));
  await assert.rejects(cluster.launch(nodes[0]), /cannot downgrade/);
});

it('starts on data whose mark is too low only once it has synced the right one', async (t) => {
  const { cluster, nodes } = await start(t);
  const file = join(nodes[0].folder, 'version.json');
  await cluster.kill(nodes[0]);
  writeFileSync(file, JSON.stringify({ version: latestRelease.version, format: DATA_FORMAT - 1 }));
  const handle = await open(file);
  await handle.close();
  const { mock } = t.mock.method(Object.getPrototypeOf(handle), 'sync', () => Promise.reject(new Error('EIO')));
  await assert.rejects(cluster.launch(nodes[0]), /version\.json cannot be written/);
  mock.restore();
  await cluster.launch(nodes[0]);
  assert.equal(JSON.parse(readFileSync(file, 'utf8')).format, DATA_FORMAT);
});

it('marks a held directory with neither a start nor a rejected restore, but with the finalization', async (t) => {
  const site = await start(t, 'hold_data_format = true\n');
  const { cluster } = site;
  const [node] = site.nodes;
  const file = join(node.folder, 'version.json');
  const mark = () => JSON.parse(readFileSync(file, 'utf8')).format;
  assert.equal(mark(), DATA_FORMAT);
  const archive = await save(cluster, node);
  const format = DATA_FORMAT - 1;
  await site.must('PUT', RECORD, { value: JSON.stringify({ format }) });
  writeFileSync(file, JSON.stringify({ version: latestRelease.version, format }));
  await cluster.upgrade(node);
  await cluster.ready();
  assert.match((await restore(cluster, node, archive, { force: true })).text, /hold_data_format is set on node-1/);
  await site.must('PUT', 'sys/policy/p', { policy: 'path "sys/*" { capabilities = ["update"] }' });
  const token = (await site.must('POST', 'auth/token/create', { policies: ['p'] })).auth.client_token;
  await site.refuses('PUT', 'sys/upgrade/finalize', undefined, 403, /permission denied/, { token });
  assert.equal(mark(), format);
  await site.must('PUT', 'sys/upgrade/finalize');
  assert.equal(mark(), DATA_FORMAT);
});

it("accepts larger metadata once the size limits' settings are raised", async (t) => {
  const site = await start(t, 'max_mount_metadata_size = 20000\nmax_metadata_size = 150000\n');
  const mount = (length) => ['POST', `sys/mounts/kv-${length}`, { type: 'kv', description: 'x'.repeat(length) }];
  const token = (length) => ['POST', 'auth/token/create', { meta: { a: 'x'.repeat(length) } }];
  await site.must(...mount(17_000));
  await site.must(...token(140_000));
  await site.refuses(...mount(21_000), 400, /20000 \(max_mount_metadata_size\)/);
  await site.refuses(...token(151_000), 400, /150000 \(max_metadata_size\)/);
});

it("keeps the chart's default image, which nodes have loaded by that name", () => {
  const { global } = parse(readFileSync(join(root, 'helm/values.yaml'), 'utf8'));
  assert.equal(global.image.repository, 'localhost/coffer');
});
