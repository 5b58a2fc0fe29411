/** The way back from an upgrade, with the program of the latest release. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { appendFileSync, readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { COFFER_VERSION, DATA_FORMAT } from '../../libs/node/dist/version.js';
import { runPostgresql } from '../../libs/testing/dist/databases/index.js';
import { Cluster } from '../harness/cluster.mjs';
import { isLong } from '../harness/long.mjs';
import { eventually, serverCommand } from '../harness/program.mjs';
import { Site, assertEqualCopy, caughtUp, link } from '../harness/sites.mjs';
import { restore, save } from '../harness/snapshots.mjs';
import { RELEASE_TIMING, latestRelease, serverCommandOf } from './releases.mjs';
import { Ledger } from './rollback-ledger.mjs';
import { allHealthyVoters } from './upgrade.mjs';

const NEW = serverCommand();
const OLD = await serverCommandOf(latestRelease);
const OPTIONS = { command: OLD, ...RELEASE_TIMING };
const HOLD = 'hold_data_format = true\n';
const FINALIZE = ['PUT', 'sys/upgrade/finalize', undefined];

const markOf = ({ folder }) => JSON.parse(readFileSync(join(folder, 'version.json'), 'utf8')).format;
const statusOf = async (site) => (await site.must('GET', 'sys/upgrade/status')).data;

/** Asserts that a site rejects what needs the new format: a snapshot of a cluster that this build initialized. */
async function assertKeepsFormat(site, reason) {
  const other = await Site.start();
  const archive = await save(other.cluster, other.nodes[0]).finally(() => other.stop());
  const { status, text } = await restore(site.cluster, await site.cluster.active(), archive, { force: true });
  assert.equal(status, 400, text);
  assert.match(text, reason);
}

function threeNodes() {
  let site, cluster, ledger, archive;
  /** The tokens of two users of one name. This build deletes the first, and the release creates the second. */
  let ofLeaver, ofNewcomer;
  before(async () => {
    site = await Site.start({ nodes: 3, ...OPTIONS });
    ({ cluster } = site);
    // It stays in the configuration that the release starts with.
    appendFileSync(cluster.nodes[2].configFile, HOLD);
    ledger = await Ledger.start(site);
    await ledger.write();
    ofLeaver = await ledger.tokensOfUser('ann');
    await allHealthyVoters(cluster);
  });
  after(() => Promise.all([site?.stop(), ledger?.close()]));

  async function switchTo(command, nodes) {
    for (const node of nodes ?? [...(await cluster.standbys()), await cluster.active()]) {
      await cluster.upgrade(node, command);
      await cluster.ready();
      await ledger.writeSecret(node);
    }
  }

  it('report their disk reserve before the upgrade', async () => {
    const { stdout } = await cluster.cli(cluster.nodes[0], ['operator', 'upgrade', 'check']);
    for (const { id } of cluster.nodes) assert.match(stdout, new RegExp(`${id} +\\d+ MiB +512 MiB +ok`));
  });

  it('start the release again after a failed start', async () => {
    const [node] = await cluster.standbys();
    await node.process.end();
    const occupant = createServer((socket) => socket.destroy()).listen(node.apiPort, '127.0.0.1');
    await once(occupant, 'listening');
    node.command = NEW;
    await assert.rejects(cluster.launch(node), /EADDRINUSE|in use/).finally(() => occupant.close());
    node.command = OLD;
    await cluster.restart(node);
    await cluster.ready();
    await ledger.check();
  });

  it('roll a canary standby back', async () => {
    const [canary] = await cluster.standbys();
    await switchTo(NEW, [canary]);
    await eventually('the active node knows its version', async () =>
      (await site.must('GET', 'sys/ha-status')).data.nodes.some(({ version }) => version.endsWith(COFFER_VERSION)),
    );
    const { code, stderr } = await cluster.cli(canary, ['operator', 'upgrade', 'finalize']);
    assert.equal(code, 2);
    assert.match(stderr, /on all nodes|upgrade or remove/);
    await switchTo(OLD, [canary]);
    await ledger.check();
  });

  it('keep the format when all are upgraded', async () => {
    await switchTo(NEW);
    await ledger.write();
    await ledger.check();
    await assertKeepsFormat(site, /hold_data_format is set on node-3/);
    const { stdout } = await cluster.cli(cluster.nodes[0], ['operator', 'upgrade', 'status', '-format=json']);
    assert.deepEqual(JSON.parse(stdout), {
      data_format: latestRelease.format,
      supported_data_format: DATA_FORMAT,
      finalized: false,
      held_by: ['node-3'],
      waiting_for: [],
    });
    archive = await save(cluster, await cluster.active());
  });

  it("end a deleted user's tokens before the format rises", async () => {
    await ledger.assertReads(ofLeaver, 200);
    await site.must('DELETE', 'auth/userpass/users/ann');
    await ledger.assertReads(ofLeaver, 403);
  });

  it('save a snapshot that the release restores', async (t) => {
    const other = await Site.start(OPTIONS);
    t.after(() => other.stop());
    const [node] = other.nodes;
    assert.ok((await restore(other.cluster, node, archive, { force: true })).status < 300);
    Object.assign(other.cluster, { keys: cluster.keys, token: cluster.token });
    await other.cluster.unseal(node);
    await other.cluster.ready();
    await ledger.check(other);
  });

  it('are rolled back with all later writes', async () => {
    const [crashed] = await cluster.standbys();
    await cluster.kill(crashed);
    await site.refuses(...FINALIZE, 400, new RegExp(`upgrade or remove ${crashed.id}`));
    crashed.command = OLD;
    await cluster.restart(crashed);
    await cluster.ready();
    await switchTo(
      OLD,
      cluster.nodes.filter((node) => node !== crashed),
    );
    await ledger.write();
    await ledger.check();
    ofNewcomer = await ledger.tokensOfUser('ann');
  });

  it('are upgraded again and finalized, with nothing lost', async (t) => {
    await switchTo(NEW);
    await ledger.check();
    const [standby] = await cluster.standbys();
    const { code, stderr } = await cluster.cli(standby, ['operator', 'upgrade', 'finalize']);
    assert.equal(code, 0, stderr);
    await site.must(...FINALIZE);
    await ledger.write();
    t.diagnostic(`${await ledger.check()} checks`);
    await ledger.assertReads(ofLeaver, 403);
    await ledger.assertReads(ofNewcomer, 200);
    await ledger.releaseHeldWrites();
    assert.deepEqual(cluster.nodes.map(markOf), Array(3).fill(DATA_FORMAT));
    const verified = await cluster.cli(standby, ['operator', 'raft', 'verify']);
    assert.equal(verified.code, 0, verified.stdout + verified.stderr);
  });

  it('then keep the release out, and say so after the restore of an earlier snapshot', async () => {
    assert.ok((await restore(cluster, await cluster.active(), archive)).status < 300);
    await cluster.ready();
    assert.match((await site.must('GET', 'sys/upgrade/status')).warnings.join(), /previous release cannot start/);
    const [node] = await cluster.standbys();
    await assert.rejects(cluster.upgrade(node, OLD), /cannot downgrade/);
  });
}

/** @param {import('node:test').TestContext} t */
async function twoSites(t) {
  const [primary, secondary] = await Promise.all([Site.start(OPTIONS), Site.start(OPTIONS)]);
  t.after(() => Promise.all([primary.stop(), secondary.stop()]));
  await primary.cluster.mountKv();
  await link(primary, secondary, 'b');
  secondary.nodes[0].env = { COFFER_HOLD_DATA_FORMAT: 'true' };
  const written = [];
  const switchTo = async (command, ...sites) => {
    for (const { cluster } of sites) await cluster.upgrade(cluster.nodes[0], command);
    await primary.cluster.ready();
    written.push(String(written.length));
    await primary.must('PUT', `kv/written/${written.at(-1)}`, { a: 'b' });
    await caughtUp(primary, secondary);
  };

  await switchTo(NEW, secondary, primary);
  assert.deepEqual((await statusOf(primary)).held_by, ['site b']);
  await assertKeepsFormat(primary, /is set on site b/);
  await secondary.refuses(...FINALIZE, 400, /finalize the upgrade there/);
  await secondary.kill();
  await eventually('it is silent', async () => (await statusOf(primary)).waiting_for.includes('site b'));
  await primary.refuses(...FINALIZE, 400, /upgrade or remove site b/);
  secondary.cluster.nodes[0].command = OLD;
  await secondary.restart();
  await switchTo(OLD, primary);
  await assertEqualCopy(secondary);

  await switchTo(NEW, secondary, primary);
  await primary.must(...FINALIZE);
  await caughtUp(primary, secondary);
  assert.deepEqual([(await statusOf(secondary)).finalized, markOf(secondary.nodes[0])], [true, DATA_FORMAT]);
  await assertEqualCopy(secondary);
  for (const site of [primary, secondary])
    assert.equal((await site.must('POST', 'sys/storage/raft/verify')).data.status, 'verified');
  assert.deepEqual((await primary.must('LIST', 'kv/written')).data.keys, written);
}

/** @param {import('node:test').TestContext} t */
async function onDatabase(t) {
  const database = await runPostgresql();
  const storage = () => `storage "postgresql" {\n  connection_url = "${database.url}"\n  ha_enabled = true\n}\n`;
  const cluster = await Cluster.start({ nodes: 1, command: OLD, storage, settings: HOLD });
  t.after(() => cluster.stop().finally(() => database.program.remove()));
  const [node] = cluster.nodes;
  await cluster.mountKv();
  for (const [at, command] of [NEW, OLD, NEW].entries()) {
    await cluster.upgrade(node, command);
    await cluster.must('PUT', `kv/${at}`, { a: 'b' });
  }
  await cluster.must(...FINALIZE);
  assert.deepEqual((await cluster.must('LIST', 'kv')).data.keys, ['0', '1', '2']);
  await assert.rejects(cluster.upgrade(node, OLD), /cannot downgrade/);
}

describe(`from ${latestRelease.version}`, () => {
  describe('three nodes, of which one holds the data format', threeNodes);
  if (isLong) it('a secondary holds the format of both sites, until the primary is finalized', twoSites);
  it('a database is marked only when the upgrade is finalized', onDatabase);
});
