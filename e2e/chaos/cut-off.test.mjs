/** A node that is cut off rejects requests while the partition lasts, and serves again after it. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { call } from '../cluster.mjs';
import { eventually } from '../program.mjs';
import { ChaosCluster } from './chaos-cluster.mjs';

describe('a standby that is cut off from the leader', () => {
  let cluster;
  before(async () => {
    cluster = await ChaosCluster.start({ tmpfs: false });
  });
  after(() => cluster?.stop());

  const probe = async (node) => (await fetch(`${node.url}/health/ready`)).status;

  for (const [way, mode] of [
    [{ outwards: true, inwards: true }, 'drop'],
    [{ outwards: true, inwards: true }, 'refuse'],
    [{ outwards: true, inwards: false }, 'drop'],
  ])
    it(`responds 503 and is not ready (${mode}, ${way.inwards ? 'both ways' : 'one way'})`, async () => {
      await cluster.ready();
      const leader = await cluster.active();
      const [standby, other] = cluster.nodes.filter((node) => node !== leader);
      const path = `cubbyhole/${mode}-${way.inwards}`;
      cluster.network.setAround(standby.id, [leader], { mode }, way);
      try {
        const held = await cluster.request(standby, 'GET', path);
        const write = await cluster.request(standby, 'PUT', path, { body: { a: 'b' } });
        for (const { status, headers, body } of [held, write]) {
          assert.deepEqual([status, headers.get('retry-after')], [503, '1']);
          assert.match(body.errors[0], /is cut off/);
        }
        assert.equal((await call(standby.url, 'GET', 'sys/health?standbyok=true')).status, 474);
        assert.deepEqual([await probe(standby), await probe(other)], [503, 200]);
      } finally {
        cluster.network.heal();
      }
      await eventually('it is ready again', async () => (await probe(standby)) === 200);
      assert.equal((await cluster.request(standby, 'GET', path)).status, 404);
    });
});
