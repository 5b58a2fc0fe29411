/** Damaged data replaces no backup, and no copy at another site. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { eventually } from '../harness/program.mjs';
import { DR, Site, assertEqualCopy, caughtUp, link } from '../harness/sites.mjs';
import { snapshotOf } from '../storage/releases/frozen-data.mjs';
import { placeDirectory } from '../storage/releases/open.mjs';
import { environment, skipWithout, vault } from '../vault/programs.mjs';
import { flipCompacted, flipInTable } from './bit-flips.mjs';

const RECOVER = 'sys/replication/recover';
const SCHEDULES = 'sys/storage/raft/snapshot-auto';

const cli = ({ cluster, nodes }, ...args) => cluster.cli(nodes[0], ['operator', 'raft', 'snapshot', ...args]);
const backupsOf = ({ cluster }) => join(cluster.folder, 'backups');
const filesIn = (folder) => readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'base64')]);

/** A changed schedule takes a snapshot at once. */
async function schedule(site, interval, hasEnded) {
  const config = { interval, retain: 1, storage_type: 'local', path_prefix: backupsOf(site) };
  await site.must('POST', `${SCHEDULES}/config/one`, config);
  await eventually('the schedule', async () => hasEnded((await site.must('GET', `${SCHEDULES}/status/one`)).data));
}

/** A primary with a secret, a scheduled and a manual backup, and its secondary. */
async function startSites(t) {
  const [a, b] = [await Site.start(), await Site.start()];
  t.after(() => Promise.all([a.stop(), b.stop()]));
  await a.cluster.mountKv();
  await a.must('POST', 'kv/the-secret', { value: 1 });
  await link(a, b, 'b');
  await schedule(a, '1h', (status) => status.last_snapshot_url);
  assert.equal((await cli(a, 'save', join(backupsOf(a), 'manual.snap'))).code, 0);
  return [a, b];
}

async function assertBackupsStay(site, message) {
  const before = filesIn(backupsOf(site));
  const { code, stderr } = await cli(site, 'save', join(backupsOf(site), 'manual.snap'));
  assert.equal(code, 2);
  assert.match(stderr, message);
  await schedule(site, '2h', (status) => message.test(status.last_snapshot_error));
  assert.deepEqual(filesIn(backupsOf(site)), before);
}

const checkEnds = (site, status) =>
  eventually(`the decryption check has ${status}`, async () => {
    return (await site.must('GET', 'sys/storage/raft/status')).data.decryption_check?.status === status;
  });

it('reports damage in data without checksums, and keeps it from the backups', async (t) => {
  const name = 'd327d131';
  const cluster = await placeDirectory(t, name);
  const [node] = cluster.nodes;
  await flipCompacted(node, 'metadata/valid');
  await cluster.restart(node);
  await cluster.ready();
  const site = { cluster, nodes: cluster.nodes };
  await checkEnds(cluster, 'failed');
  assert.equal((await cluster.must('POST', 'sys/storage/raft/verify')).data.status, 'failed');
  assert.match(node.process.log, /stored records do not decrypt.*metadata\/valid/);

  const [earlier, damaged, keys] = ['earlier.snap', 'damaged.snap', 'keys'].map((file) => join(cluster.folder, file));
  writeFileSync(earlier, snapshotOf(name));
  assert.match((await cli(site, 'save', earlier)).stderr, /do not decrypt/);
  assert.deepEqual(readFileSync(earlier), snapshotOf(name));
  assert.match((await cli(site, 'save', damaged)).stderr, /Keep your earlier snapshots/);
  writeFileSync(keys, cluster.keys.join('\n'));
  const verified = await cli(site, 'verify', '-format=json', `-keys-file=${keys}`, damaged);
  assert.match(verified.stderr, /The snapshot is damaged/);
  assert.match(JSON.parse(verified.stdout).failed_keys.join(), /^[^,]*metadata\/valid$/);

  // The damaged data cannot show all that it has revoked.
  assert.match((await cli(site, 'restore', earlier)).stderr, /nothing was restored, .* add -force/);
  assert.equal((await cli(site, 'restore', '-force', earlier)).code, 3);
  await checkEnds(cluster, 'verified');
  await cluster.must('GET', 'kv-v2/data/valid');
});

it(
  'replaces a damaged secondary, and completes no copy of a damaged primary',
  { skip: skipWithout(vault) },
  async (t) => {
    const [a, b] = await startSites(t);
    const { folder, token, nodes } = a.cluster;
    for (const site of [b, a]) {
      await site.nodes[0].process.end();
      await site.restart();
    }
    await caughtUp(a, b);
    flipInTable(b.nodes[0], 'the-secret', 'value');
    assert.match(String((await b.must('POST', RECOVER)).warnings), /this secondary is damaged/);
    await eventually('a new copy', () => assertEqualCopy(b));

    flipInTable(nodes[0], 'the-secret', 'key');
    await assertBackupsStay(a, /corrupt|damaged/);
    const before = filesIn(backupsOf(a));
    const env = environment({ VAULT_ADDR: nodes[0].url, VAULT_TOKEN: token, VAULT_MAX_RETRIES: '0', HOME: folder });
    const saved = spawnSync(vault, ['operator', 'raft', 'snapshot', 'save', join(backupsOf(a), 'manual.snap')], {
      env,
    });
    assert.match(String(saved.stderr), /corrupt/);
    assert.deepEqual([saved.status, filesIn(backupsOf(a))], [2, before]);
    await b.refuses('POST', `${DR}/secondary/merkle-check`, {}, 503, /is damaged/);
    await b.refuses('POST', RECOVER, { force: true }, 400, /primary is damaged/);

    await a.kill();
    await b.must('POST', `${DR}/secondary/promote`, { force: true });
    assert.equal((await b.must('GET', 'kv/the-secret')).data.value, 1);
    const config = join(folder, 'migrate.hcl');
    const block = (end, path) => `storage_${end} "raft" {\n path = "${path}"\n node_id = "node-1"\n}\n`;
    const ends = block('source', nodes[0].folder) + block('destination', join(folder, 'migrated'));
    writeFileSync(config, `${ends}cluster_addr = "https://127.0.0.1:${nodes[0].clusterPort}"\n`);
    const { code, stderr } = await a.cluster.cli(nodes[0], ['operator', 'migrate', `-config=${config}`]);
    assert.match(stderr, /Error migrating: .*(corrupt|damaged)/);
    assert.equal(code, 1);
  },
);
