/** `operator check` on a node whose volume is full. */
import assert from 'node:assert/strict';
import { cpSync, renameSync } from 'node:fs';
import { Cluster } from '../harness/cluster.mjs';
import { smallVolume } from '../harness/small-disk.mjs';
import { conditionTest } from './condition-test.mjs';

conditionTest('storage-failing', 'another file fills the disk of a standby', async (t) => {
  const cluster = await Cluster.start();
  const [node, other] = await cluster.standbys();
  await node.process.end();
  renameSync(node.folder, `${node.folder}-old`);
  const volume = smallVolume(node.folder, 32 << 20);
  t.after(async () => {
    await cluster.stop({ keepData: true });
    volume.remove();
    cluster.remove();
  });
  cpSync(`${node.folder}-old`, node.folder, { recursive: true });
  await cluster.restart(node);
  await cluster.mountKv();
  volume.fill();
  await cluster.must('PUT', 'kv/large', { value: 'x'.repeat(100_000) });
  const repair = ({ remedy }) => {
    assert.match(remedy, /^Free space/);
    volume.free();
  };
  // The remedy forbids a restart of the node itself.
  const restart = () => cluster.upgrade(other);
  return { cluster, through: [other, node], restart, repair, verify: () => cluster.ready() };
});
