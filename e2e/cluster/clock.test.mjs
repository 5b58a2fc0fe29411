/** Clocks that are days off: at one node, whom no other one can even tell the time, and at all. Needs `faketime`. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Cluster, ServerProcess, call } from '../harness/cluster.mjs';
import { eventually, serverCommand } from '../harness/program.mjs';

const missing = spawnSync('faketime', ['--version']).status !== 0 && 'faketime is not installed';

/** Not by `faketime` itself, which would stand between this process and the server. */
const wrongClock = (by) => ({
  LD_PRELOAD: execFileSync('faketime', ['-f', by, 'printenv', 'LD_PRELOAD']).toString().trim(),
  FAKETIME: by,
});

describe('a node that is started with a clock three days ahead', { skip: missing }, () => {
  let cluster;
  before(async () => {
    cluster = await Cluster.start({ nodes: 3 });
  });
  after(() => cluster?.stop());

  it('says that its clock is wrong, and blames nobody else', async () => {
    const [wrong, right] = await cluster.standbys();
    await wrong.process.end();
    const command = [...serverCommand(), `-config=${wrong.configFile}`];
    wrong.process = new ServerProcess(command, join(cluster.folder, `${wrong.id}.log`), wrongClock('+3d'));
    await eventually('it answers', async () => (await call(wrong.url, 'GET', 'sys/seal-status')).status === 200);
    await cluster.unseal(wrong);
    await eventually('its health says so', async () => {
      const { status, body } = await call(wrong.url, 'GET', 'sys/health');
      return status === 474 && body.storage_status === 'clock';
    });
    assert.match(wrong.process.log, /this node's clock is out of sync/);
    assert.doesNotMatch(wrong.process.log, /a peer failed authentication/);
    await eventually('the others name the clocks', async () =>
      /large clock skew between this node and a peer/.test(right.process.log),
    );
    assert.doesNotMatch(right.process.log, /this node's clock is out of sync/);
    await cluster.ready(cluster.nodes.filter((node) => node !== wrong));
  });
});

describe('a cluster that was made with all clocks three days ahead', { skip: missing }, () => {
  let cluster;
  after(() => cluster?.stop());

  it('has a leader when they are set right, and no node blames its clock', async () => {
    const env = Object.entries(wrongClock('+3d')).map(([name, value]) => `${name}=${value}`);
    cluster = await Cluster.start({ nodes: 3, command: ['env', ...env, ...serverCommand()] });
    for (const node of cluster.nodes) await node.process.end();
    cluster.command = serverCommand();
    for (const node of cluster.nodes) await cluster.launch(node);
    for (const node of cluster.nodes) await cluster.unseal(node);
    await cluster.ready();
    for (const node of cluster.nodes) assert.doesNotMatch(node.process.log, /clock is out of sync|large clock skew/);
  });
});
