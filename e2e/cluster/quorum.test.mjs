/** What keeps an operator from losing the majority, and what the log says where it is lost. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Cluster } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';

describe('a cluster of three with one node down', () => {
  let cluster;
  let active;
  let dead;
  let needed;
  before(async () => {
    cluster = await Cluster.start({ nodes: 3 });
    active = await cluster.active();
    [dead, needed] = await cluster.standbys();
    await cluster.kill(dead);
  });
  after(() => cluster?.stop());

  const logged = (node, pattern) => eventually(`the log says ${pattern}`, async () => pattern.test(node.process.log));

  it('keeps the vote that it needs, whatever an operator asks for', async () => {
    for (const what of ['remove-peer', 'demote']) {
      const { code, stderr } = await cluster.cli(active, ['operator', 'raft', what, needed.id]);
      assert.equal(code, 2);
      assert.match(stderr, new RegExp(`of the 2 remaining voters, no response from ${dead.id}`));
    }
    await cluster.ready([active, needed]);
  });

  it('says that it can lose no more, that nobody leads, and when that is over', async () => {
    await logged(active, new RegExp(`WARN.*failure tolerance is 0.*${dead.id}`));
    await cluster.kill(needed);
    await logged(active, /ERROR.*no leader: too few voters/);
    await cluster.restart(needed);
    await logged(active, /INFO.*the cluster has a leader again/);
    await cluster.ready([active, needed]);
  });

  it('lets the dead one go', async () => {
    const { code, stderr } = await cluster.cli(active, ['operator', 'raft', 'remove-peer', dead.id]);
    assert.equal(code, 0, stderr);
    const { body } = await cluster.request(active, 'GET', 'sys/storage/raft/configuration');
    assert.equal(body.data.config.servers.length, 2);
  });
});
