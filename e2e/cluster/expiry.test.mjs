/** Three nodes whose date the test sets. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { OffsetClock } from '../../libs/testing/dist/store/offset-clock.js';
import { Cluster } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { verifyStorage } from '../harness/verify.mjs';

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

it('a renewed token outlives its first expiry and ends at its last, across a failover and a restart', async (t) => {
  const clock = new OffsetClock();
  const cluster = await Cluster.start({ runtime: () => ({ clock }) });
  t.after(() => cluster.stop());
  const create = async () => (await cluster.must('POST', 'auth/token/create', { ttl: 20, policies: ['default'] })).auth;
  const renewed = await create();
  await create();
  await cluster.must('POST', 'auth/token/renew', { token: renewed.client_token, increment: 75 });
  const storedAccessors = async () => (await cluster.must('GET', 'auth/token/accessors?list=true')).data.keys;
  /** The root token is always stored. An expired token is listed until it has been revoked. */
  const untilStored = (count) =>
    eventually('tokens are revoked', async () => (await storedAccessors()).length <= count);

  const first = await cluster.active();
  await cluster.kill(first);
  clock.offsetMs = 25_000;
  await cluster.restart(first);
  await cluster.ready();
  await untilStored(2);
  const { data } = await cluster.must('POST', 'auth/token/lookup', { token: renewed.client_token });
  assert.equal(data.accessor, renewed.accessor);

  for (const node of cluster.nodes) await cluster.kill(node);
  clock.offsetMs = 80_000;
  await Promise.all(cluster.nodes.map((node) => cluster.restart(node)));
  await cluster.ready();
  await untilStored(1);
  await verifyStorage(cluster);
});
