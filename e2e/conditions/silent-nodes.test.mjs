/** What the shipped program prints and logs while a node hangs or is sealed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { check } from './condition-test.mjs';

const conditionsAt = (cluster, node, token) => check(cluster, node, token, ['-conditions-only']);

test('a node that hangs is unknown, and status keeps its output and exit code', async (t) => {
  const cluster = await Cluster.start();
  t.after(() => cluster.stop());
  await eventually('no condition', async () => (await conditionsAt(cluster, cluster.nodes[0])).exitCode === 0);
  const [hung, standby] = await cluster.standbys();
  assert.equal((await conditionsAt(cluster, standby, '')).exitCode, 3);
  assert.equal((await cluster.cli(standby, ['status'])).stderr, '');

  hung.process.signal('SIGSTOP');
  try {
    const { conditions } = await conditionsAt(cluster, standby);
    const unknown = conditions.filter(({ status }) => status === 'unknown').map(({ code, node }) => [code, node]);
    assert.deepEqual(unknown, [['node-unreachable', hung.id]]);
    const { code, stdout, stderr } = await cluster.cli(standby, ['status']);
    assert.equal(code, 0);
    assert.doesNotMatch(stdout, /condition/i);
    assert.match(stderr, /^WARNING! Conditions: .+\. Run "coffer operator check"\.\n$/);
    assert.equal((await cluster.cli(standby, ['status', '-format=json'])).stderr, '');
  } finally {
    hung.process.signal('SIGCONT');
  }
});

test('a sealed node is named before the warning that it causes, and in the last line', async (t) => {
  const cluster = await Cluster.start();
  t.after(() => cluster.stop());
  const [sealed, standby] = await cluster.standbys();
  await cluster.kill(sealed);
  await cluster.launch(sealed);
  const report = await eventually('the node is unhealthy', async () => {
    const { stdout } = await cluster.cli(standby, ['operator', 'check']);
    return stdout.includes('WARNING  node-unhealthy') && stdout.includes('CRITICAL  node-sealed') && stdout;
  });
  assert.match(report, /CRITICAL {2}node-sealed[^]*WARNING {2}node-unhealthy/);
  assert.match(report, /^Result: failed\. Conditions: \d \(.*node-sealed/m);
});

test('the log has a condition after the start, and its end', async (t) => {
  const cluster = await Cluster.start({ nodes: 1 });
  t.after(() => cluster.stop());
  const [node] = cluster.nodes;
  await node.process.end();
  const offset = node.process.log.length;
  const count = (pattern) => node.process.log.slice(offset).match(pattern)?.length;
  const active = /condition active.*node-sealed.*coffer operator unseal/g;
  await cluster.launch(node);
  await eventually('the condition is logged', () => count(active));
  await cluster.unseal(node);
  await eventually('its end is logged', () => count(/condition cleared.*node-sealed/g));
  assert.equal(count(active), 1);
});
