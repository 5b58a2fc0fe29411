/** Nodes that cannot report for themselves. */
import assert from 'node:assert/strict';
import { after, before } from 'node:test';
import { Cluster } from '../harness/cluster.mjs';
import { conditionTest } from './condition-test.mjs';

let cluster;
before(async () => (cluster = await Cluster.start()));
after(() => cluster.stop());

conditionTest('node-unreachable', 'a standby is down', async () => {
  const [down] = await cluster.standbys();
  await cluster.kill(down);
  const repair = async ({ node, status }) => {
    assert.deepEqual([node, status], [down.id, 'unknown']);
    await cluster.restart(down);
  };
  return { cluster, repair, verify: () => cluster.ready() };
});

conditionTest('node-sealed', 'a standby was restarted', async () => {
  const [sealed, standby] = await cluster.standbys();
  const restart = async () => {
    await sealed.process.end();
    await cluster.launch(sealed);
  };
  await restart();
  return { cluster, through: [sealed, standby], restart, input: cluster.keys[0], verify: () => cluster.ready() };
});
