/** A node that is cut off rejects requests while the partition lasts, and serves again after it. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { call } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { ChaosCluster } from './chaos-cluster.mjs';

describe('a standby that is cut off from the leader', () => {
  let cluster;
  before(async () => {
    cluster = await ChaosCluster.start({ tmpfs: false });
  });
  after(() => cluster?.stop());

  const probe = async (node) => (await fetch(`${node.url}/health/ready`)).status;

  /** When the node became active; undefined for a standby. */
  const leadershipOf = async (node) => {
    const { body } = await call(node.url, 'GET', 'sys/leader');
    return body.is_self ? body.active_time : undefined;
  };

  /** @returns what the nodes responded during the partition; undefined if another node was elected meanwhile */
  async function partition(path, mode, way) {
    await cluster.ready();
    const leader = await cluster.active(30_000);
    const since = await leadershipOf(leader);
    const [standby, other] = cluster.nodes.filter((node) => node !== leader);
    cluster.network.setAround(standby.id, [leader], { mode }, way);
    try {
      const seen = {
        standby,
        read: await cluster.request(standby, 'GET', path),
        write: await cluster.request(standby, 'PUT', path, { body: { a: 'b' } }),
        health: (await call(standby.url, 'GET', 'sys/health?standbyok=true')).status,
        probes: [await probe(standby), await probe(other)],
      };
      // On a busy machine the leader can stall for an election timeout. The standby is then not cut off from the new one.
      const { body } = await call(other.url, 'GET', 'sys/leader');
      const isSame =
        since !== undefined && (await leadershipOf(leader)) === since && body.leader_address === leader.url;
      return isSame ? seen : undefined;
    } finally {
      cluster.network.heal();
    }
  }

  for (const [way, mode] of [
    [{ outwards: true, inwards: true }, 'drop'],
    [{ outwards: true, inwards: true }, 'refuse'],
    [{ outwards: true, inwards: false }, 'drop'],
  ])
    it(`responds 503 and is not ready (${mode}, ${way.inwards ? 'both ways' : 'one way'})`, async (t) => {
      let path, seen;
      for (let attempt = 1; !seen; attempt++) {
        assert.ok(attempt <= 10, 'the leader changed during each of 10 partitions');
        if (attempt > 1) t.diagnostic('the leader changed during the partition');
        path = `cubbyhole/${mode}-${way.inwards}-${attempt}`;
        seen = await partition(path, mode, way);
      }
      const { standby, read, write, health, probes } = seen;
      for (const { status, headers, body } of [read, write]) {
        assert.deepEqual([status, headers.get('retry-after')], [503, '1'], JSON.stringify(body));
        assert.match(body.errors[0], /cannot reach the leader, a quorum or its storage/);
      }
      assert.deepEqual([health, probes], [474, [503, 200]]);
      await eventually('it is ready again', async () => (await probe(standby)) === 200);
      assert.equal((await cluster.request(standby, 'GET', path)).status, 404);
    });
});
