/** Three nodes that unseal by themselves: moto stands for AWS KMS, behind a port that can be closed. */
import assert from 'node:assert/strict';
import { connect, createServer } from 'node:net';
import { after, before, describe, it } from 'node:test';
import { runMoto } from '../../libs/testing/dist/databases/index.js';
import { Cluster, call } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';

const CANARY = 'canary-of-the-secret-key';

/** A way to a server that may be away: its port stays the same. */
async function closableWay(port) {
  const sockets = new Set();
  const server = createServer((socket) => {
    const there = connect(port, '127.0.0.1');
    for (const [from, to] of [
      [socket, there],
      [there, socket],
    ]) {
      sockets.add(from);
      from.on('error', () => to.destroy()).on('close', () => sockets.delete(from) && to.destroy());
      from.pipe(to);
    }
  });
  const open = (at) => new Promise((resolve) => server.listen(at, '127.0.0.1', resolve));
  await open(0);
  const own = server.address().port;
  return {
    url: `http://127.0.0.1:${own}`,
    open: () => open(own),
    close: () =>
      new Promise((resolve) => {
        server.close(resolve);
        for (const socket of sockets) socket.destroy();
      }),
  };
}

/** As the AWS command line does; moto looks whether a request is signed, not by whom. */
async function askKms(url, operation, body) {
  const headers = {
    Authorization:
      'AWS4-HMAC-SHA256 Credential=id/20260101/us-east-1/kms/aws4_request, SignedHeaders=host, Signature=0',
    'X-Amz-Target': `TrentService.${operation}`,
    'Content-Type': 'application/x-amz-json-1.1',
  };
  const answer = await fetch(url, { method: 'POST', headers, body: JSON.stringify(body) });
  return answer.json();
}

async function createKey(url) {
  const { Arn } = (await askKms(url, 'CreateKey', {})).KeyMetadata;
  // The first encryption takes moto longer than a node waits, where the machine is busy.
  await askKms(url, 'Encrypt', { KeyId: Arn, Plaintext: 'eA==' });
  return Arn;
}

describe('a cluster with a key in AWS KMS', () => {
  let moto;
  let way;
  let keyId;
  let cluster;

  const stanza = (more = '') => `
seal "awskms" {
  kms_key_id = "${keyId}"
  endpoint   = "${way.url}"
  access_key = "id"
  secret_key = "${CANARY}"
${more}}
`;
  const status = async (node) => (await call(node.url, 'GET', 'sys/seal-status')).body;
  const unsealed = (node) => eventually(`${node.id} is unsealed`, async () => (await status(node)).sealed === false);
  const configure = (node, settings) => {
    cluster.settings = settings;
    cluster.configure(node);
  };
  /** Restarts a node with another configuration, and gives it the keys that it wants to change its seal. */
  async function migrate(node, settings) {
    await node.process.end();
    configure(node, settings);
    await cluster.launch(node);
    assert.equal((await status(node)).migration, true);
    const refused = await call(node.url, 'PUT', 'sys/unseal', { body: { key: cluster.keys[0] } });
    assert.deepEqual(refused.body.errors, ['migrate option not provided and seal migration is pending']);
    const { stdout, stderr, code } = await cluster.cli(node, ['operator', 'unseal', '-migrate', cluster.keys[0]]);
    assert.equal(code, 0, stdout + stderr);
    await cluster.ready();
  }
  /** Moves a cluster that serves, one node after the other, the active one last. */
  async function migrateAll(settings, type) {
    const active = await cluster.active();
    const others = cluster.nodes.filter((node) => node !== active);
    for (const node of others) await migrate(node, settings);
    await eventually(`the seal is of type ${type}`, async () => {
      // On a busy machine the lead may come back to it.
      if ((await cluster.active()) === active) await cluster.request(active, 'PUT', 'sys/step-down');
      const states = await Promise.all(others.map(status));
      return states.every((state) => state.type === type && !state.migration);
    });
    await active.process.end();
    configure(active, settings);
    await cluster.launch(active);
  }

  before(async () => {
    moto = await runMoto();
    keyId = await createKey(moto.url);
    way = await closableWay(Number(new URL(moto.url).port));
    cluster = await Cluster.start({ settings: stanza(), initialise: false });
  });
  after(async () => {
    await cluster?.stop();
    await way?.close();
    await moto?.program.remove();
  });

  it('gives recovery keys, and its nodes join and serve without anybody', async () => {
    const [first] = cluster.nodes;
    const before = await status(first);
    assert.deepEqual([before.type, before.recovery_seal, before.initialized], ['awskms', true, false]);
    const { status: code, body } = await call(first.url, 'PUT', 'sys/init', {
      body: { recovery_shares: 1, recovery_threshold: 1 },
    });
    assert.equal(code, 200, JSON.stringify(body));
    assert.deepEqual([body.keys, body.recovery_keys.length], [[], 1]);
    cluster.keys = body.recovery_keys_base64;
    cluster.token = body.root_token;
    await cluster.ready();
    await cluster.mountKv();
    const written = await cluster.request(first, 'PUT', 'kv/a', { body: { value: 'x' } });
    assert.equal(written.status, 204);
    const wrapping = { type: 'kv', seal_wrap: true };
    await cluster.request(await cluster.active(), 'POST', 'sys/mounts/wrapped', { body: wrapping });
    assert.equal((await cluster.request(first, 'PUT', 'wrapped/a', { body: { value: 'y' } })).status, 204);
  });

  it('comes back by itself after all nodes were killed, once the key service is there', async () => {
    await way.close();
    const [one] = cluster.nodes;
    const read = await cluster.request(one, 'GET', 'kv/a');
    assert.equal(read.body.data.value, 'x', 'what is unsealed goes on');
    for (const node of cluster.nodes) await cluster.kill(node);
    for (const node of cluster.nodes) await cluster.launch(node);
    await eventually('the node says what it waits for', async () => {
      const { body } = await call(one.url, 'GET', 'sys/seal-backend-status');
      return body.healthy === false && body.backends[0].unhealthy_since !== undefined;
    });
    const health = await call(one.url, 'GET', 'sys/health');
    assert.equal(health.status, 503);
    assert.match(health.body.seal_error, /no auto-unseal KMS/);
    assert.match(one.process.log, /the auto-unseal provider is failing.*ECONNREFUSED/);
    await way.open();
    await cluster.ready();
    assert.equal((await cluster.request(one, 'GET', 'kv/a')).body.data.value, 'x');
    assert.ok(!cluster.logs(1_000_000).includes(CANARY));
  });

  it('has root tokens made by recovery keys, and new ones of these', async () => {
    const active = await cluster.active();
    const begun = await cluster.request(active, 'PUT', 'sys/rekey-recovery-key/init', {
      body: { secret_shares: 1, secret_threshold: 1 },
    });
    const give = (path, nonce) => cluster.request(active, 'PUT', path, { body: { nonce, key: cluster.keys[0] } });
    const rekeyed = await give('sys/rekey-recovery-key/update', begun.body.nonce);
    assert.equal(rekeyed.body.complete, true, JSON.stringify(rekeyed.body));
    const attempt = () => cluster.request(active, 'PUT', 'sys/generate-root/attempt', { body: {} });
    const refused = await give('sys/generate-root/update', (await attempt()).body.nonce);
    assert.equal(refused.status, 400, 'the former recovery key counts no more');
    cluster.keys = rekeyed.body.keys_base64;
    await cluster.request(active, 'DELETE', 'sys/generate-root/attempt');
    const made = await give('sys/generate-root/update', (await attempt()).body.nonce);
    assert.equal(made.body.complete, true, JSON.stringify(made.body));
  });

  it('goes over to key shares and back, node by node, and serves all the time', async () => {
    const newBatch = async () =>
      (await cluster.must('POST', 'auth/token/create-orphan', { type: 'batch', policies: ['default'] })).auth;
    const older = await newBatch();
    await cluster.must('POST', 'sys/rotate/derivation-key');
    const newer = await newBatch();
    await migrateAll(stanza('  disabled = "true"\n'), 'shamir');
    for (const node of cluster.nodes) await cluster.unseal(node);
    await cluster.ready();
    const wrapped = () => cluster.request(cluster.nodes[1], 'GET', 'wrapped/a');
    assert.equal((await wrapped()).body.data?.value, 'y', 'what the key service wrapped is read without it');
    await migrateAll(stanza(), 'awskms');
    for (const node of cluster.nodes) await unsealed(node);
    await cluster.ready();
    assert.equal((await cluster.request(cluster.nodes[1], 'GET', 'kv/a')).body.data.value, 'x');
    assert.equal((await wrapped()).body.data?.value, 'y');
    for (const node of cluster.nodes) {
      const statusOf = async ({ client_token: token }) =>
        (await cluster.request(node, 'GET', 'auth/token/lookup-self', { token })).status;
      assert.deepEqual([await statusOf(older), await statusOf(newer)], [403, 200], 'the rotated derivation key stays');
    }
  });
});
