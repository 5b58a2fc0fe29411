/** The conditions of Raft members, of the disk reserve and of the data format. */
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { after, before, beforeEach } from 'node:test';
import { DATA_FORMAT } from '../../libs/node/dist/version.js';
import { Cluster } from '../harness/cluster.mjs';
import { allVote } from '../harness/members.mjs';
import { eventually } from '../harness/program.mjs';
import { restore, save } from '../harness/snapshots.mjs';
import { conditionTest, restartAll } from './condition-test.mjs';

let cluster;
before(async () => {
  cluster = await Cluster.start({ settings: 'raw_storage_endpoint = true\nhold_data_format = true\n' });
  await cluster.mountKv();
  const autopilot = { last_contact_threshold: '2s', server_stabilization_time: '1s' };
  await cluster.must('PUT', 'sys/storage/raft/autopilot/configuration', autopilot);
});
after(() => cluster.stop());
beforeEach(() => allVote(cluster));

const verify = () => cluster.ready();
const errorOf = async (node) => String((await cluster.request(node, 'PUT', 'kv/new', { body: { a: 1 } })).body.errors);

async function relaunch(node, { isEmptied = false } = {}) {
  await node.process.end();
  if (isEmptied) rmSync(node.folder, { recursive: true });
  mkdirSync(node.folder, { recursive: true });
  cluster.configure(node);
  await cluster.launch(node);
}

conditionTest('node-unhealthy', 'a voter is down', async () => {
  const [down] = await cluster.standbys();
  await down.process.end();
  const repair = async ({ node, message }) => {
    assert.equal(node, down.id);
    assert.match(message, /failure tolerance is 0/);
    await cluster.restart(down);
  };
  return { cluster, repair, verify };
});

conditionTest('no-leader', 'two of three voters are down', async () => {
  const [survivor] = await cluster.standbys();
  const others = cluster.nodes.filter((node) => node !== survivor);
  await Promise.all(others.map((node) => cluster.kill(node)));
  const repair = async () => {
    assert.match(await errorOf(survivor), /\(condition: no-leader\)$/);
    for (const node of others) await cluster.restart(node);
  };
  return { cluster, through: [survivor], repair, verify };
});

conditionTest('disk-nearly-full', 'the reserve exceeds the free space', async () => {
  const configure = async (storageLines) => {
    for (const node of cluster.nodes) cluster.configure(Object.assign(node, { storageLines }));
    await restartAll(cluster);
  };
  await configure(`min_free_space = ${2 ** 50}\n`);
  const repair = async () => {
    assert.match(await errorOf(await cluster.active()), /\(condition: disk-nearly-full\)$/);
    await configure('');
  };
  return { cluster, repair, verify: () => cluster.must('PUT', 'kv/new', { a: 1 }) };
});

conditionTest('storage-rolled-back', 'a directory is replaced by an older copy while a voter is down', async () => {
  const [node, other] = await cluster.standbys();
  await node.process.end();
  cpSync(node.folder, `${node.folder}-old`, { recursive: true });
  await cluster.restart(node);
  await cluster.ready();
  await other.process.end();
  await cluster.must('PUT', 'kv/later', { a: 1 });
  await node.process.end();
  rmSync(node.folder, { recursive: true });
  renameSync(`${node.folder}-old`, node.folder);
  await cluster.restart(node);
  return {
    cluster,
    through: [node],
    restart: () => cluster.upgrade(node),
    repair: () => cluster.restart(other),
    verify: async () => assert.equal((await cluster.request(node, 'GET', 'kv/later')).status, 200),
  };
});

conditionTest('node-removed', 'remove-peer', async () => {
  const [node] = await cluster.standbys();
  await cluster.must('PUT', 'sys/storage/raft/remove-peer', { server_id: node.id });
  const repair = async () => {
    await relaunch(node, { isEmptied: true });
    await cluster.unseal(node);
  };
  const restart = async () => {
    // One peer's report raises the condition. The node stores its removal, and seals, once most voters agree.
    await eventually('it seals itself', async () => (await cluster.request(node, 'GET', 'sys/health')).body.sealed);
    await relaunch(node);
  };
  return { cluster, through: [node], restart, repair, verify };
});

conditionTest('node-uninitialized', 'a replaced node has no retry_join', async () => {
  const [node, standby] = await cluster.standbys();
  node.retryJoin = [];
  await relaunch(node, { isEmptied: true });
  const repair = async () => {
    node.retryJoin = undefined;
    await relaunch(node);
    await cluster.unseal(node);
  };
  return { cluster, through: [node, standby], restart: () => relaunch(node), repair, verify };
});

conditionTest('format-hold', 'an upgrade was not finalized', async () => {
  const archive = await save(cluster, await cluster.active());
  const restored = async () => restore(cluster, await cluster.active(), archive);
  await cluster.must('PUT', 'sys/raw/core/cluster/data-format', { value: JSON.stringify({ format: DATA_FORMAT - 1 }) });
  return {
    cluster,
    repair: async () => assert.match((await restored()).text, /\(condition: format-hold\)/),
    verify: async () => assert.ok((await restored()).status < 300),
  };
});
