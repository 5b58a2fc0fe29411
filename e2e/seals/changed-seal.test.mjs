/** Nodes that were away, or not let in yet, while the others changed how the seal's key is guarded. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Cluster, call, startDevServer } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';

async function readsThere(cluster, node) {
  await cluster.ready();
  assert.equal((await cluster.request(node, 'GET', 'kv/a')).body.data.value, 'x');
}

/** @returns the new shares, of which any two are enough */
async function rekey(cluster) {
  const active = await cluster.active();
  const { body: begun } = await cluster.request(active, 'PUT', 'sys/rekey/init', {
    body: { secret_shares: 3, secret_threshold: 2 },
  });
  const { body: made } = await cluster.request(active, 'PUT', 'sys/rekey/update', {
    body: { nonce: begun.nonce, key: cluster.keys[0] },
  });
  assert.equal(made.complete, true, JSON.stringify(made));
  return made.keys_base64;
}

async function unsealByTwo({ url }, keys) {
  const give = (key) => call(url, 'PUT', 'sys/unseal', { body: { key } });
  const first = await give(keys[2]);
  assert.deepEqual([first.body.sealed, first.body.t, first.body.progress], [true, 2, 1], JSON.stringify(first));
  const second = await give(keys[0]);
  assert.equal(second.body.sealed, false, JSON.stringify(second));
}

describe('a node that found its cluster before a rekeying', () => {
  let cluster;
  after(() => cluster?.stop());

  it('is let in by the new shares', async () => {
    cluster = await Cluster.start({ nodes: 2, initialise: false });
    const [waiting] = cluster.nodes.splice(1);
    try {
      await cluster.initialise();
    } finally {
      cluster.nodes.push(waiting);
    }
    await eventually('it found the cluster', async () => {
      const { body } = await call(waiting.url, 'GET', 'sys/seal-status');
      return body.initialized;
    });
    await unsealByTwo(waiting, await rekey(cluster));
    await cluster.ready();
  });
});

describe('a node that was away', () => {
  let cluster;
  let other;
  let away;

  const begin = async (settings, initialise) => {
    cluster = await Cluster.start({ settings, initialise: false });
    await initialise();
    await cluster.mountKv();
    await cluster.request(await cluster.active(), 'PUT', 'kv/a', { body: { value: 'x' } });
    [away] = await cluster.standbys();
    await cluster.kill(away);
  };
  after(() => other?.stop());

  describe('during a rekeying', () => {
    before(() => begin('', () => cluster.initialise()));
    after(() => cluster?.stop());

    it('is unsealed by the new shares, of which it knows nothing', async () => {
      const keys = await rekey(cluster);
      await cluster.launch(away);
      await unsealByTwo(away, keys);
      await readsThere(cluster, away);
      const active = await cluster.active();
      const { body } = await cluster.request(active, 'GET', 'sys/storage/raft/configuration');
      assert.equal(body.data.config.servers.length, 3);
    });
  });

  describe('while the key server rotated', () => {
    const ask = (method, path, body) => call(other.url, method, path, { token: other.token, body });

    before(async () => {
      other = await startDevServer();
      await ask('POST', 'sys/mounts/transit', { type: 'transit' });
      await ask('POST', 'transit/keys/unseal', {});
      const place = `address = "${other.url}"\n  token = "${other.token}"`;
      await begin(`seal "transit" {\n  ${place}\n  key_name = "unseal"\n  mount_path = "transit"\n}\n`, async () => {
        const { body } = await call(cluster.nodes[0].url, 'PUT', 'sys/init', {
          body: { recovery_shares: 1, recovery_threshold: 1 },
        });
        cluster.token = body.root_token;
        await cluster.ready();
      });
    });
    after(() => cluster?.stop());

    it('unseals by itself, though what is on its disk is forbidden', async () => {
      const active = await cluster.active();
      const isFully = async () => (await call(active.url, 'GET', 'sys/seal-backend-status')).body.fully_wrapped;
      assert.equal(await isFully(), true);
      await ask('POST', 'transit/keys/unseal/rotate');
      assert.equal(await isFully(), false);
      await eventually('the newer version guards the key', isFully);
      await ask('POST', 'transit/keys/unseal/config', { min_decryption_version: 2 });
      await cluster.launch(away);
      await readsThere(cluster, away);
      assert.match(away.process.log, /too old/);
    });
  });
});
