/** Damaged data replaces no backup, and no copy at another site. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { eventually, serverCommand } from '../harness/program.mjs';
import { DR, Site, assertEqualCopy, caughtUp, link, metric, snapshotsOf } from '../harness/sites.mjs';
import { releaseOf, serverCommandOf } from '../releases/releases.mjs';
import { environment, skipWithout, vault } from '../vault/programs.mjs';
import { flipCompacted, flipInTable } from './bit-flips.mjs';

const RECOVER = 'sys/replication/recover';
const SCHEDULES = 'sys/storage/raft/snapshot-auto';

const cli = ({ cluster, nodes }, ...args) => cluster.cli(nodes[0], ['operator', 'raft', 'snapshot', ...args]);
const backupsOf = ({ cluster }) => join(cluster.folder, 'backups');
const filesIn = (folder) => readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'base64')]);
const savedCopies = ({ nodes }) =>
  readdirSync(nodes[0].folder, { recursive: true }).filter((name) => /before-.*\.snap$/.test(name)).length;

/** A changed schedule takes a snapshot at once. */
async function schedule(site, interval, hasEnded) {
  const config = { interval, retain: 1, storage_type: 'local', path_prefix: backupsOf(site) };
  await site.must('POST', `${SCHEDULES}/config/one`, config);
  await eventually('the schedule', async () => hasEnded((await site.must('GET', `${SCHEDULES}/status/one`)).data));
}

/** A primary with a secret, a scheduled and a manual backup, and its secondary. */
async function startSites(t, options) {
  const [a, b] = [await Site.start(options), await Site.start()];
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

it('reports damage that 0.4.0 left, and keeps the backups and the secondary from it', async (t) => {
  const [a, b] = await startSites(t, { command: await serverCommandOf(releaseOf('d327d131')) });
  const [node] = a.nodes;
  await node.process.end();
  await flipCompacted(node, 'the-secret');
  await a.restart();
  await caughtUp(a, b);
  assert.equal((await b.must('POST', `${DR}/secondary/merkle-check`)).data.corrupted_merkle_tree, true);
  await b.refuses('POST', RECOVER, {}, 400, /primary could not be verified/);
  await b.must('POST', RECOVER, { force: true });
  await b.until('the snapshot is discarded', (status) => /do not decrypt/.test(JSON.stringify(status)));

  await node.process.end();
  node.command = serverCommand();
  await a.restart();
  await checkEnds(a, 'failed');
  assert.equal((await a.must('POST', 'sys/storage/raft/verify')).data.status, 'failed');
  assert.equal(await metric(a, 'barrier_undecryptable_records'), 1);
  assert.match(node.process.log, /stored records do not decrypt.*the-secret/);
  await assertBackupsStay(a, /do not decrypt/);
  await b.refuses('POST', RECOVER, { force: true }, 400, /primary is damaged/);
  assert.deepEqual([snapshotsOf(b), savedCopies(b)], [1, 1]);

  const [damaged, good] = [join(a.cluster.folder, 'damaged.snap'), join(a.cluster.folder, 'good.snap')];
  assert.match((await cli(a, 'save', damaged)).stderr, /Keep your earlier snapshots/);
  assert.equal((await cli(a, 'restore', damaged)).code, 0);
  await checkEnds(a, 'failed');
  assert.equal((await a.must('POST', 'sys/storage/raft/verify')).data.status, 'failed');

  assert.equal((await cli(b, 'save', good)).code, 0);
  // The damaged data cannot show all that it has revoked.
  assert.equal((await cli(a, 'restore', good)).code, 3);
  await checkEnds(a, 'verified');
  assert.equal((await a.must('GET', 'kv/the-secret')).data.value, 1);
  await caughtUp(a, b);
  await assertEqualCopy(b);
  assert.equal(savedCopies(b), 2);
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
