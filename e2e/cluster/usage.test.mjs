/** The usage tallies of three nodes: what standbys serve, and what a failover, a switchover, a crash or a restore does to them. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Cluster, must } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { DR, Site, caughtUp, link, switchOver } from '../harness/sites.mjs';
import { restore, save } from '../harness/snapshots.mjs';

const POLICY = 'path "kv/*" {\n  capabilities = ["read", "delete"]\n}\n';

describe('usage tallies', () => {
  let cluster, token;

  const report = async (route, body = {}) => (await cluster.must('POST', `sys/internal/audit/${route}`, body)).data;
  const now = () => new Date().toISOString();

  /** Writes a secret, and has a node serve it. */
  async function readNew(name, { url }) {
    await cluster.must('POST', `kv/${name}`, { key: 'value' });
    await must({ url, token }, 'GET', `kv/${name}`);
  }

  async function assertAllRead(body) {
    const { gaps, secrets } = await report('unread-secrets', body);
    assert.deepEqual({ gaps, secrets }, { gaps: [], secrets: [] });
  }

  before(async () => {
    cluster = await Cluster.start();
    await cluster.mountKv();
    await cluster.must('POST', 'sys/policies/acl/app', { policy: POLICY });
    token = (await cluster.must('POST', 'auth/token/create', { policies: ['app'] })).auth.client_token;
  });
  after(() => cluster?.stop());

  it('count at once what each node has served, and count it once', async () => {
    for (const node of cluster.nodes) await readNew(node.id, node);
    await assertAllRead();
    assert.equal((await report('policy-usage/app')).requests, 3);
  });

  it('name the readers of other nodes in a preview on a standby', async () => {
    const [one, other] = await cluster.standbys();
    await readNew('previewed', one);
    const { body } = await cluster.request(other, 'POST', 'sys/dependents', { body: { path: 'kv/previewed' } });
    assert.deepEqual([body.data.dependents.map(({ type }) => type), body.data.dependents_unknown], [['reader'], '']);
  });

  it('lose nothing when the active node is stopped, or sealed', async () => {
    const stopped = await cluster.active();
    await readNew('stopped', stopped);
    await stopped.process.end();
    await cluster.restart(stopped);
    await cluster.ready();
    const sealed = await cluster.active();
    await readNew('sealed', sealed);
    await cluster.must('PUT', 'sys/seal');
    await cluster.unseal(sealed);
    await cluster.ready();
    await assertAllRead();
  });

  it('have a gap from a crash until the node is back', async () => {
    const [node] = await cluster.standbys();
    await readNew('crashed', node);
    const killedAt = now();
    await cluster.kill(node);
    assert.match((await report('unread-secrets')).gaps.join(), new RegExp(`node "${node.id}" did not respond`));
    await cluster.restart(node);
    await cluster.ready();
    await must({ url: node.url, token }, 'GET', 'kv/sealed');
    const { gaps, start_time: start, proposal } = await report('policy-usage/app');
    assert.match(gaps.join(), new RegExp(`^node "${node.id}" stopped before it stored`));
    assert.ok(start > killedAt);
    assert.equal(proposal, POLICY);
    assert.equal((await report('policy-usage/app', { start_time: start })).proposal, POLICY.replace(', "delete"', ''));
  });

  it('begin anew after a restore', async () => {
    const since = now();
    const archive = await save(cluster, await cluster.active());
    await must({ url: (await cluster.active()).url, token }, 'GET', 'kv/crashed');
    const readAt = now();
    assert.ok((await restore(cluster, await cluster.active(), archive)).status < 300);
    const { gaps, start_time: start } = await eventually('the cluster serves', () =>
      report('unread-secrets', { start_time: since }),
    );
    assert.match(gaps.join(), /a restore or a promotion/);
    assert.ok(start > readAt);
  });

  it('lose nothing when a running node is removed', async () => {
    const since = now();
    const [node] = await cluster.standbys();
    await readNew('removed', node);
    await cluster.must('POST', 'sys/storage/raft/remove-peer', { server_id: node.id });
    const { gaps, secrets } = await report('unread-secrets', { start_time: since });
    assert.deepEqual(gaps, []);
    assert.ok(!secrets.some(({ path }) => path === 'kv/removed'));
  });
});

it('planned switchovers lose no read that a standby served, and leave no gap', async (t) => {
  const a = await Site.start({ nodes: 2 });
  t.after(() => a.stop());
  const b = await Site.start();
  t.after(() => b.stop());
  const { token } = a.cluster;
  await a.cluster.mountKv();
  await a.must('POST', 'kv/busy', { key: 'value' });
  const [standby] = await a.cluster.standbys();
  const read = async () => (await a.cluster.request(standby, 'GET', 'kv/busy')).status;

  // This cluster is no primary yet, so the demotion is rejected, and its nodes go on counting.
  await assert.rejects(a.must('POST', `${DR}/primary/demote`));
  assert.equal(await read(), 200);
  let served = 1;

  await a.must('POST', `${DR}/primary/enable`);
  await link(a, b, 'b');
  const load = async () => {
    while ((await read()) === 200) served++;
  };
  await Promise.all([load(), switchOver(a, b)]);

  async function assertAllCounted({ cluster }) {
    const ask = async () =>
      must({ url: (await cluster.active()).url, token }, 'POST', 'sys/internal/audit/secret-readers', {
        path: 'kv/busy',
      });
    const { gaps, readers } = (await eventually('the site serves', ask)).data;
    assert.deepEqual(gaps, []);
    assert.ok(readers[0].reads >= served, `${readers[0].reads} of ${served} reads`);
  }
  await assertAllCounted(b);

  await caughtUp(b, a);
  await switchOver(b, a);
  await eventually('the standby serves', async () => (await read()) === 200);
  served++;
  await assertAllCounted(a);
});
