/** A node that is gone for good is removed by autopilot, where it is told to. When exactly, specs of libs/storage/cluster judge. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Cluster } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';

const RECORD = 'sys/raw/core/raft/autopilot/configuration';

describe('a cluster whose autopilot removes dead servers', () => {
  let cluster;
  before(async () => {
    cluster = await Cluster.start({ nodes: 3, settings: 'raw_storage_endpoint = true\n' });
    await cluster.add('node-4');
    await cluster.ready();
  });
  after(() => cluster?.stop());

  /** The least threshold that clients can set is a minute: what they set is kept, but for that. */
  async function shorten(seconds) {
    const { body } = await cluster.request(cluster.nodes[0], 'GET', RECORD);
    const record = JSON.parse(body.data.value);
    assert.equal(record.deadServerLastContactThresholdSeconds, 60);
    const value = JSON.stringify({ ...record, deadServerLastContactThresholdSeconds: seconds });
    assert.equal((await cluster.request(cluster.nodes[0], 'PUT', RECORD, { body: { value } })).status, 204);
  }

  it('loses the dead one, and goes on', async () => {
    const active = await cluster.active();
    const members = async () => {
      const { body } = await cluster.request(active, 'GET', 'sys/storage/raft/configuration');
      return new Map(body.data.config.servers.map(({ node_id: id, voter }) => [id, voter]));
    };
    await eventually('four voters', async () => [...(await members()).values()].filter(Boolean).length === 4);
    const { status: set } = await cluster.request(active, 'POST', 'sys/storage/raft/autopilot/configuration', {
      body: { cleanup_dead_servers: true, dead_server_last_contact_threshold: '60s', min_quorum: 3 },
    });
    assert.equal(set, 204);
    const [dead] = await cluster.standbys();
    await cluster.kill(dead);
    await eventually('it counts as unhealthy', async () => {
      const { body } = await cluster.request(active, 'GET', 'sys/storage/raft/autopilot/state');
      return body.data.servers[dead.id].healthy === false && body.data.healthy === false;
    });
    assert.ok((await members()).has(dead.id));
    await shorten(1);
    await eventually('it is removed', async () => !(await members()).has(dead.id));
    const { status } = await cluster.request(active, 'GET', 'auth/token/lookup-self');
    assert.equal(status, 200);
  });
});
