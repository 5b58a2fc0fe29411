/**
 * Nodes that are to join a cluster, and an attacker with a cluster of his own: they join theirs, and tell him nothing. He is on
 * the same machine as everybody else, so that no address tells them apart.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { createServer } from 'node:http';
import { createServer as createTcpServer } from 'node:net';
import { after, before, describe, it } from 'node:test';
import { Cluster, call } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';

const storageOf = (folder, id, joins = '') =>
  `storage "raft" {\n  path = "${folder}"\n  node_id = "${id}"\n${joins}}\n`;
const retryJoin = (address) => `  retry_join {\n    leader_api_addr = "${address}"\n  }\n`;

/** A node that belongs to no cluster yet. */
const freshNode = (id, joins) =>
  Cluster.start({ nodes: 1, initialise: false, storage: ({ folder }) => storageOf(folder, id, joins) });

const sealed = async (node) => (await call(node.url, 'GET', 'sys/seal-status')).body.sealed;

async function listen(server) {
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
  return `http://127.0.0.1:${server.address().port}`;
}

describe('two clusters, one of them an attacker’s', () => {
  let ours;
  let theirs;
  before(async () => {
    [ours, theirs] = await Promise.all([Cluster.start({ nodes: 1 }), Cluster.start({ nodes: 1 })]);
  });
  after(() => Promise.all([ours?.stop(), theirs?.stop()]));

  const join = (node, address) =>
    call(node.url, 'PUT', 'sys/storage/raft/join', { body: { leader_api_addr: address }, timeoutMs: 20_000 });

  it('leave a new node to the cluster that its configuration names', async () => {
    const fresh = await freshNode('node-3', retryJoin(ours.nodes[0].url));
    try {
      const [node] = fresh.nodes;
      const found = async () => (await call(node.url, 'GET', 'sys/seal-status')).body.initialized;
      await eventually('it has found its cluster', found);
      for (const address of [theirs.nodes[0].url, 'http://127.0.0.1:1']) {
        const refused = await join(node, address);
        assert.equal(refused.status, 400);
        assert.match(refused.body.errors.join(), /retry_join/);
      }
      assert.equal((await join(node, ours.nodes[0].url)).status, 200);
      await call(node.url, 'PUT', 'sys/unseal', { body: { key: theirs.keys[0] } });
      assert.equal(await sealed(node), true);
      await ours.unseal(node);
      const idOf = async ({ url }) => (await call(url, 'GET', 'sys/seal-status')).body.cluster_id;
      assert.equal(await idOf(node), await idOf(ours.nodes[0]));
    } finally {
      await fresh.stop();
    }
  });

  it('let nobody begin a third one on a node that is to join', async () => {
    const fresh = await freshNode('node-4', `${retryJoin(ours.nodes[0].url)}${retryJoin(theirs.nodes[0].url)}`);
    const garbage = createTcpServer((socket) => socket.end('garbage'));
    const lost = await freshNode('node-5', retryJoin(await listen(garbage)));
    try {
      for (const [{ nodes }, reason] of [
        [fresh, /already initialized|belongs to a cluster/],
        [lost, /cannot check whether .* is already initialized .* remove retry_join/],
      ]) {
        const body = { secret_shares: 1, secret_threshold: 1 };
        const refused = await call(nodes[0].url, 'PUT', 'sys/init', { body });
        assert.equal(refused.status, 400);
        assert.match(refused.body.errors.join(), reason);
      }
      assert.match(lost.nodes[0].process.log, /\[WARN\].*failed to join the cluster/);
    } finally {
      await Promise.all([fresh.stop(), lost.stop()]);
      garbage.close();
    }
  });

  it('learn nothing from a new node of what is at other addresses', async () => {
    const fresh = await freshNode('node-6');
    const asked = [];
    const inner = createServer((request, response) => {
      asked.push(request.url);
      response.end('{"errors":["canary"]}');
    });
    const redirecting = createServer((request, response) => {
      response.writeHead(307, { location: `${innerUrl}/latest/meta-data` }).end();
    });
    const telling = createServer((request, response) => response.writeHead(400).end('{"errors":["canary"]}'));
    const silent = createTcpServer(() => undefined);
    const innerUrl = await listen(inner);
    const servers = [redirecting, telling, silent];
    try {
      const [node] = fresh.nodes;
      const open = await Promise.all(servers.map(listen));
      const answers = await Promise.all(['http://127.0.0.1:1', ...open].map((address) => join(node, address)));
      const [closed, ...others] = answers.map(({ status, body }) => ({ status, body }));
      assert.equal(closed.status, 400);
      for (const answer of others) assert.deepEqual(answer, closed);
      assert.deepEqual(asked, []);
      assert.match(node.process.log, /\[WARN\].*unauthenticated request to join a cluster.*127\.0\.0\.1/);
    } finally {
      await fresh.stop();
      for (const server of [inner, ...servers]) server.close();
    }
  });
});

describe('a node that is to join, and strangers', () => {
  let cluster;
  before(async () => {
    cluster = await Cluster.start({ nodes: 2, initialise: false });
  });
  after(() => cluster?.stop());

  it('is unsealed by right shares, whatever they give between them from its holders’ own address', async () => {
    const [first, joining] = cluster.nodes;
    const put = (node, path, body) => call(node.url, 'PUT', path, { body });
    const { keys_base64: keys } = (await put(first, 'sys/init', { secret_shares: 5, secret_threshold: 3 })).body;
    for (const key of keys.slice(0, 3)) await put(first, 'sys/unseal', { key });
    const status = async () => (await call(joining.url, 'GET', 'sys/seal-status')).body;
    await eventually('it has found its cluster', async () => (await status()).initialized);
    for (const key of keys.slice(0, 3)) {
      for (let given = 0; given < 40; given++)
        await put(joining, 'sys/unseal', { key: randomBytes(33).toString('base64') });
      await put(joining, 'sys/unseal', { key });
    }
    assert.equal((await status()).sealed, false);
  });

  it('is not refused because they ask to join, too', async () => {
    const [{ url }] = cluster.nodes;
    const ask = () => call(url, 'PUT', 'sys/storage/raft/bootstrap/challenge', { body: { server_id: 'x' } });
    const statuses = new Set();
    for (let round = 0; round < 10; round++)
      for (const { status } of await Promise.all(Array.from({ length: 40 }, ask))) statuses.add(status);
    assert.deepEqual([...statuses], [200]);
  });
});
