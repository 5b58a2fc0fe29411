/** A node whose key is in another Coffer, which is lost; and what comes of its snapshots. */
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Cluster, call, startDevServer } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { recoverSecrets } from '../harness/recover.mjs';

const KEY = randomBytes(32).toString('hex');

describe('a node with its key in another Coffer', () => {
  let other;
  let cluster;
  let node;

  const transit = () => `
seal "transit" {
  address    = "${other.url}"
  token      = "${other.token}"
  key_name   = "unseal"
  mount_path = "transit"
}
`;
  let own = (more = '') => `
seal "static" {
  current_key_id = "1"
  current_key    = "${KEY}"
${more}}
`;
  const backends = async () => (await call(node.url, 'GET', 'sys/seal-backend-status')).body;
  const configure = (settings) => {
    cluster.settings = settings;
    cluster.configure(node);
  };

  /** Copies a value that the seal wraps, by the recovery key. */
  async function repair(name) {
    const ask = await recoverSecrets(cluster, node, 'wrapped');
    const { value } = (await ask('GET', 'a')).body.data;
    assert.equal((await ask('PUT', name, { value })).status, 204);
    assert.equal(await node.process.end(), 0);
    await cluster.launch(node);
    await cluster.ready();
    assert.equal((await cluster.must('GET', `wrapped/${name}`)).data.value, 'y');
  }

  before(async () => {
    other = await startDevServer();
    await call(other.url, 'POST', 'sys/mounts/transit', { token: other.token, body: { type: 'transit' } });
    await call(other.url, 'POST', 'transit/keys/unseal', { token: other.token, body: {} });
    cluster = await Cluster.start({ nodes: 1, settings: transit(), initialise: false });
    [node] = cluster.nodes;
    const { body } = await call(node.url, 'PUT', 'sys/init', { body: { recovery_shares: 1, recovery_threshold: 1 } });
    cluster.token = body.root_token;
    cluster.keys = body.recovery_keys;
    await cluster.ready();
    await cluster.mountKv();
    await cluster.request(node, 'PUT', 'kv/a', { body: { value: 'x' } });
    await cluster.must('POST', 'sys/mounts/wrapped', { type: 'kv', seal_wrap: true });
    await cluster.must('PUT', 'wrapped/a', { value: 'y' });
  });
  after(async () => {
    await cluster?.stop();
    await other?.stop();
  });

  it('is repaired in recovery mode', () => repair('by-transit'));

  it('has its key guarded anew when the other one rotates, and comes back', async () => {
    await call(other.url, 'POST', 'transit/keys/unseal/rotate', { token: other.token });
    await node.process.end();
    await cluster.launch(node);
    await eventually('the newer version guards the key', () => /rewrapped the seal key/.test(node.process.log));
    const body = { min_decryption_version: 2 };
    await call(other.url, 'POST', 'transit/keys/unseal/config', { token: other.token, body });
    await node.process.end();
    await cluster.launch(node);
    await cluster.ready();
  });

  it('names the key version that a snapshot needs', async () => {
    const file = join(cluster.folder, 'rotated.snap');
    const snapshot = async (...args) =>
      (await cluster.cli(node, ['operator', 'raft', 'snapshot', ...args, file])).stdout;
    await snapshot('save');
    const KeyIDSHA256 = createHash('sha256').update('unseal:v2').digest('hex');
    assert.deepEqual(JSON.parse(await snapshot('inspect', '-format=json', '-filter=sys/')).SealKeys, [
      { Name: 'transit', Type: 'transit', Key: 'version v2', KeyIDSHA256 },
    ]);
    assert.match(await snapshot('inspect'), /^transit +transit +version v2 /m);
  });

  it('outlives the loss of that key while it runs: a second seal is added without a restart', async () => {
    await other.process.end('SIGKILL');
    configure(`enable_multiseal = true\n${transit()}${own('  priority = 2\n')}`);
    node.process.signal('SIGHUP');
    await eventually('both seals are known, and one is away', async () => {
      const status = await backends();
      return status.fully_wrapped && !status.healthy && status.backends.length === 2;
    });
    // With one of two away, a restart is no harm.
    await node.process.end();
    await cluster.launch(node);
    await cluster.ready();
    configure(own());
    await node.process.end();
    await cluster.launch(node);
    await cluster.ready();
    await eventually('only the new seal guards the key', async () => (await backends()).fully_wrapped);
    assert.equal((await call(node.url, 'GET', 'sys/seal-status')).body.type, 'static');
    assert.equal((await cluster.request(node, 'GET', 'kv/a')).body.data.value, 'x');
  });

  it('goes over to another seal of the same type', async () => {
    const next = `
seal "static" {
  name           = "next"
  current_key_id = "1"
  current_key    = "${randomBytes(32).toString('base64')}"
}
`;
    configure(own('  disabled = "true"\n') + next);
    await node.process.end();
    await cluster.launch(node);
    const migrated = await cluster.cli(node, ['operator', 'unseal', '-migrate', cluster.keys[0]]);
    assert.equal(migrated.code, 0, migrated.stderr);
    await eventually(
      'seal migration complete',
      async () => (await call(node.url, 'GET', 'sys/seal-status')).body.migration === false,
    );
    configure(next);
    await node.process.end();
    await cluster.launch(node);
    await cluster.ready();
    assert.equal((await cluster.request(node, 'GET', 'kv/a')).body.data.value, 'x');
    own = () => next;
  });

  it('is repaired in recovery mode with a static key, too', () => repair('by-static'));

  it('is recovered by peers.json without anybody', async () => {
    await node.process.end();
    mkdirSync(join(node.folder, 'raft'), { recursive: true });
    const peers = [{ id: node.id, address: `127.0.0.1:${node.clusterPort}`, non_voter: false }];
    writeFileSync(join(node.folder, 'raft/peers.json'), JSON.stringify(peers));
    await cluster.launch(node);
    await cluster.ready();
  });

  it('gives snapshots that another cluster with the seal opens by itself', async () => {
    const file = join(cluster.folder, 'a.snap');
    const saved = await cluster.cli(node, ['operator', 'raft', 'snapshot', 'save', file]);
    assert.equal(saved.code, 0, saved.stderr);
    const fresh = await Cluster.start({ nodes: 1, settings: own(), initialise: false });
    try {
      const [place] = fresh.nodes;
      const { body } = await call(place.url, 'PUT', 'sys/init', {
        body: { recovery_shares: 1, recovery_threshold: 1 },
      });
      fresh.token = body.root_token;
      await fresh.ready();
      const restored = await fresh.cli(place, ['operator', 'raft', 'snapshot', 'restore', '-force', file]);
      assert.equal(restored.code, 0, restored.stderr);
      fresh.token = cluster.token;
      await fresh.ready();
      assert.equal((await fresh.request(place, 'GET', 'kv/a')).body.data.value, 'x');
    } finally {
      await fresh.stop();
    }
  });
});
