/** Three nodes whose date the test sets. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { OffsetClock } from '../../libs/testing/dist/store/offset-clock.js';
import { Cluster } from '../harness/cluster.mjs';

it('tokens expire on every node, and a renewal survives the crash of the leader', async (t) => {
  const clock = new OffsetClock();
  const cluster = await Cluster.start({ runtime: () => ({ clock }) });
  t.after(() => cluster.stop());
  const tokens = [];
  for (const type of ['service', 'service', 'batch']) {
    const { auth } = await cluster.must('POST', 'auth/token/create', { type, ttl: '1h', policies: ['default'] });
    tokens.push(auth.client_token);
  }
  async function assertStatuses(nodes, expected) {
    await cluster.ready(nodes);
    for (const node of nodes) {
      const statusOf = async (token) =>
        (await cluster.request(node, 'GET', 'auth/token/lookup-self', { token })).status;
      assert.deepEqual(await Promise.all(tokens.map(statusOf)), expected, node.id);
    }
  }
  await assertStatuses(cluster.nodes, [200, 200, 200]);
  await cluster.must('POST', 'auth/token/renew', { token: tokens[0], increment: '3h' });
  const [leader, standbys] = [await cluster.active(), await cluster.standbys()];
  await cluster.kill(leader);
  clock.offsetMs = 2 * 3_600_000;
  await assertStatuses(standbys, [200, 403, 403]);
});
