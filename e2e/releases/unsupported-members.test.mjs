/** This build beside the newest release from which there is no rolling upgrade. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { MIN_FORMAT, PREVIOUS_VERSION } from '../../libs/node/dist/version.js';
import { Cluster } from '../harness/cluster.mjs';
import { eventually, serverCommand } from '../harness/program.mjs';
import { verifyStorage } from '../harness/verify.mjs';
import { RELEASE_TIMING, releases, serverCommandOf } from './releases.mjs';
import { allHealthyVoters, assertNoneLost, underLoad } from './upgrade.mjs';

const release = releases.findLast(({ format }) => format < MIN_FORMAT);
const OLD = await serverCommandOf(release);
const REMEDY = new RegExp(`stop all nodes.*upgrade all nodes to ${PREVIOUS_VERSION}`);

async function startOldCluster(t) {
  const cluster = await Cluster.start({ command: OLD, ...RELEASE_TIMING });
  t.after(() => cluster.stop());
  await cluster.mountKv();
  await cluster.must('PUT', 'kv/before', { value: 'kept' });
  await allHealthyVoters(cluster);
  return cluster;
}

/** @param {Cluster} cluster @param {Cluster['nodes'][number]} node */
async function assertServesNothing(cluster, node) {
  await eventually(`${node.id} names the remedy`, async () => {
    const { status, body } = await cluster.request(node, 'GET', 'kv/before');
    assert.equal(status, 503);
    return REMEDY.test(body.errors[0]);
  });
  // A load balancer must not choose it. 474 says that it knows no active node.
  const health = await cluster.request(node, 'GET', 'sys/health?standbyok=true&perfstandbyok=true');
  assert.ok([474, 503].includes(health.status), String(health.status));
}

/** @param {Cluster} cluster */
async function assertAllServe(cluster) {
  await cluster.ready();
  for (const node of cluster.nodes)
    assert.deepEqual((await cluster.request(node, 'GET', 'kv/before')).body.data, { value: 'kept' });
}

it(`a node of ${release.version} cannot join, and learns the remedy`, async (t) => {
  const cluster = await Cluster.start({ nodes: 1 });
  t.after(() => cluster.stop());
  const node = await cluster.place('node-old');
  node.command = OLD;
  cluster.configure(node);
  await cluster.launch(node);
  const hasFoundCluster = async () => (await cluster.request(node, 'GET', 'sys/seal-status')).body.initialized;
  await eventually('it finds the cluster', hasFoundCluster);
  const { status, body } = await cluster.request(node, 'PUT', 'sys/unseal', { body: { key: cluster.keys[0] } });
  assert.equal(status, 400);
  assert.match(body.errors[0], new RegExp(`up to ${release.format}.*upgrade it to the release of the active node`));
  assert.equal((await cluster.must('GET', 'sys/storage/raft/configuration')).data.config.servers.length, 1);
});

it(`upgraded and new nodes in a cluster of ${release.version} serve nothing, and do no harm`, async (t) => {
  const cluster = await startOldCluster(t);
  const old = await cluster.active();
  const standbys = await cluster.standbys();
  const written = await underLoad(
    t,
    { nodes: [old], token: cluster.token, logs: (length) => cluster.logs(length) },
    async (load) => {
      for (const node of standbys) {
        await cluster.upgrade(node);
        await assertServesNothing(cluster, node);
        await load.goesOn();
      }
      const added = await cluster.add('node-new', { command: serverCommand() });
      await assertServesNothing(cluster, added);
      await added.process.end();
      await cluster.must('POST', 'sys/storage/raft/remove-peer', { server_id: cluster.nodes.pop().id });
    },
  );

  await t.test('the old node leads again after the upgraded majority was alone', async () => {
    await cluster.kill(old);
    for (const node of standbys) await assertServesNothing(cluster, node);
    const hasLeader = async () => (await cluster.request(standbys[0], 'GET', 'sys/leader')).body.leader_address;
    await eventually('an upgraded node leads', async () => ![old.url, '', undefined].includes(await hasLeader()));
    await cluster.restart(old);
    assert.equal(await cluster.active(), old);
  });

  await t.test('the release starts on their directories again', async () => {
    for (const node of standbys) await cluster.upgrade(node, OLD);
    await assertAllServe(cluster);
    await assertNoneLost(cluster, written);
    await verifyStorage(cluster);
  });
});

it(`three nodes of ${release.version} open after a full stop`, async (t) => {
  const cluster = await startOldCluster(t);
  await cluster.stop({ keepData: true });
  cluster.command = serverCommand();
  const [last, ...majority] = cluster.nodes;
  await Promise.all(majority.map((node) => cluster.restart(node)));
  await assertServesNothing(cluster, majority[0]);
  await cluster.restart(last);
  await assertAllServe(cluster);
  await cluster.must('PUT', 'kv/after', { value: 'new' });
  assert.ok((await cluster.must('GET', 'sys/upgrade/status')).data.data_format >= MIN_FORMAT);
  await verifyStorage(cluster);
  await assert.rejects(cluster.upgrade(last, OLD), /cannot downgrade/);
});
