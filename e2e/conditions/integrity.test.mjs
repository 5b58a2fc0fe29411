/** The conditions of damaged data. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { after, before, beforeEach } from 'node:test';
import { Level } from 'level';
import { INTEGRITY_KEY } from '../../libs/storage/cluster/dist/disk/disk-keys.js';
import { damageRecord } from '../damage/records.mjs';
import { Cluster } from '../harness/cluster.mjs';
import { allVote } from '../harness/members.mjs';
import { eventually } from '../harness/program.mjs';
import { restore, save } from '../harness/snapshots.mjs';
import { flipCompacted } from '../snapshots/bit-flips.mjs';
import { check, conditionTest } from './condition-test.mjs';

let cluster;
before(async () => {
  cluster = await Cluster.start();
  await cluster.mountKv();
  await cluster.must('PUT', 'kv/victim', { a: 1 });
  await cluster.must('PUT', 'sys/storage/raft/autopilot/configuration', { server_stabilization_time: '1s' });
});
after(() => cluster.stop());
beforeEach(() => allVote(cluster));

const raft = async (...args) => cluster.cli(await cluster.active(), ['operator', 'raft', ...args]);
const verify = () => eventually('all members verify', async () => (await raft('verify')).code === 0);

async function repairFromOthers(node) {
  assert.match((await raft('verify')).stdout, /It is safe to repair it/);
  await node.process.end();
  const { code, stderr } = await raft('repair', `-config=${node.configFile}`);
  assert.equal(code, 0, stderr);
  await cluster.restart(node);
}

/** Leaves damage as a release before 0.5.0 did, which stored no digest. */
async function damageUnnoticed(nodes) {
  await Promise.all(nodes.map((node) => node.process.end()));
  for (const node of nodes) {
    await flipCompacted(node, 'victim');
    const database = new Level(node.folder, { compression: false });
    await database.del(INTEGRITY_KEY);
    await database.close();
    rmSync(`${node.folder}/SYNCED`);
  }
  await Promise.all(nodes.map((node) => cluster.restart(node)));
  await cluster.ready();
}

conditionTest('storage-damaged', 'a bit flips on a standby', async () => {
  const [node, other] = await cluster.standbys();
  await cluster.upgrade(node);
  await cluster.ready();
  damageRecord(node.folder, { pattern: /victim$/, isValue: true });
  assert.match((await raft('verify')).stdout, /Damaged records: 1\n {2}secret kv\/victim\n/);
  // A damaged node does not start again.
  return { cluster, restart: () => cluster.upgrade(other), repair: () => repairFromOthers(node), verify };
});

conditionTest('digest-mismatch', 'a standby has inherited damage', async () => {
  const [node] = await cluster.standbys();
  await damageUnnoticed([node]);
  const blamedNodes = async () => {
    const { conditions } = await check(cluster, await cluster.active(), cluster.token, ['-conditions-only']);
    const active = conditions.filter(({ code, status }) => code === 'digest-mismatch' && status === 'active');
    const blamed = active.map((condition) => condition.node).filter(Boolean);
    return blamed.length > 0 && blamed;
  };
  const repair = async (condition) => {
    // Until all three members are compared, the condition names no node.
    const blamed = condition.node ? [condition.node] : await eventually('a node is named', blamedNodes);
    assert.deepEqual(blamed, [node.id]);
    if ((await cluster.active()) === node) await cluster.must('PUT', 'sys/step-down');
    await eventually('another node leads', async () => (await cluster.active()) !== node);
    await repairFromOthers(node);
  };
  return { cluster, repair, verify };
});

conditionTest('records-undecryptable', 'a snapshot with a damaged record was restored', async () => {
  await damageUnnoticed(cluster.nodes);
  const active = await cluster.active();
  await restore(cluster, active, await save(cluster, active));
  const repair = async () => {
    assert.match((await raft('verify')).stdout, /did not decrypt.*\n {2}secret kv\/victim\n/);
    await cluster.must('PUT', 'kv/victim', { a: 2 });
    await cluster.must('PUT', 'sys/step-down');
  };
  return { cluster, repair, verify };
});
