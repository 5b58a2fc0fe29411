/** External plugins in a cluster. `npm run test:plugins` has many more kills. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { eventually } from '../harness/program.mjs';
import { killUnderLoad, pluginCluster } from './kills.mjs';
import { buildPlugins, processesOf, skipWithoutGo } from './programs.mjs';

buildPlugins();

describe('a plugin in a cluster', { skip: skipWithoutGo }, () => {
  let world;
  before(async () => {
    world = await pluginCluster();
  });
  after(() => world?.stop());

  it('runs on the active node alone, and serves through each', async () => {
    const { cluster, directory } = world;
    const pid = await world.pid();
    for (const node of cluster.nodes) {
      assert.equal((await cluster.request(node, 'GET', 'app/process')).body.data.pid, pid);
      assert.equal((await cluster.request(node, 'GET', 'app/public/a', { token: '' })).status, 200);
      assert.equal((await cluster.request(node, 'GET', 'app/echo', { token: '' })).status, 403);
      assert.ok('/app/about' in (await cluster.request(node, 'GET', 'sys/internal/specs/openapi')).body.paths);
    }
    // It and its watchdog.
    assert.equal(processesOf(directory).length, 2);
  });

  it("no write of a deposed leader's plugin counts", async () => {
    const { cluster } = world;
    const [pid, leader, others] = [await world.pid(), await cluster.active(), await cluster.standbys()];
    const count = async () => (await cluster.request(others[0], 'GET', 'app/items/background')).body.data?.count;
    await cluster.must('POST', 'app/background', {});
    await eventually('the plugin writes', async () => (await count()) > 5);
    leader.process.signal('SIGSTOP');
    let last;
    try {
      const leads = async (node) => (await cluster.request(node, 'GET', 'sys/health')).status === 200;
      await eventually('another leader', async () => (await Promise.all(others.map(leads))).includes(true));
      last = await eventually('it serves', count);
    } finally {
      leader.process.signal('SIGCONT');
    }
    await world.isGone(pid);
    await cluster.ready();
    assert.equal(await count(), last);
  });

  it('kills under load leave no process, run no handler twice and lose no acknowledged write', async () => {
    const { acknowledged } = await killUnderLoad(world, 4);
    assert.ok(acknowledged > 100);
  });
});
