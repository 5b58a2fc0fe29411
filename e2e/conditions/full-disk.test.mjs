/** `operator check` on a node whose volume is full. */
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { smallVolume } from '../harness/small-disk.mjs';
import { check, conditionTest } from './condition-test.mjs';

async function fillStandby(t) {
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
  // The remedy forbids a restart of the node itself.
  const restart = () => cluster.upgrade(other);
  return { cluster, node, volume, through: [other, node], restart, verify: () => cluster.ready() };
}

conditionTest('storage-failing', 'another file fills the disk of a standby', async (t) => {
  const scenario = await fillStandby(t);
  const repair = ({ remedy }) => {
    assert.match(remedy, /^Free space/);
    scenario.volume.free();
  };
  return { ...scenario, repair };
});

conditionTest('storage-failing', 'a standby cannot reopen its storage afterwards', async (t) => {
  const { node, volume, ...scenario } = await fillStandby(t);
  const lock = join(node.folder, 'LOCK');
  // After the first check, so that the node has cached the token.
  const restart = async () => {
    rmSync(lock);
    mkdirSync(lock);
    volume.free();
    await eventually('an attempt', () => node.process.log.includes('failed to reopen storage'));
    for (const through of scenario.through.toReversed()) {
      const { nodes, conditions } = await check(scenario.cluster, through, undefined, ['-conditions-only']);
      assert.deepEqual(
        nodes.map(({ responded }) => responded),
        [true, true, true],
        JSON.stringify(conditions),
      );
    }
  };
  return { ...scenario, restart, repair: () => rmSync(lock, { recursive: true }) };
});
