/** Engines speak protocols that know nothing of JSON (OCSP, ACME), on the active node and through standbys. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster } from '../harness/cluster.mjs';
import { eventually, node, root } from '../harness/program.mjs';

const command = [node, join(root, 'e2e/kit/faulty-server.mjs')];

/** @type {Cluster} */
let cluster;
before(async () => {
  cluster = await Cluster.start({ nodes: 3, command });
  const mounted = await cluster.request(await cluster.active(), 'POST', 'sys/mounts/own', {
    body: { type: 'protocols', config: { allowed_response_headers: ['replay-nonce'] } },
  });
  assert.equal(mounted.status, 204);
  for (const server of cluster.nodes)
    await eventually(`${server.id} has the mount`, async () => (await send(server, 'acme/new-nonce')).status === 204);
});
after(() => cluster?.stop());

const send = (server, path, options) => fetch(`${server.url}/v1/own/${path}`, options);

test('a body that is no JSON comes and goes as it is, with the headers of its protocol', async () => {
  // The second looks like JSON, and the third like a form.
  for (const body of [Buffer.from([0x30, 0x82, 0, 0xff, 0xc0]), Buffer.from('{"a":1.0}'), Buffer.from('a=b&c')])
    for (const type of ['application/ocsp-request', 'application/json', 'application/x-www-form-urlencoded'])
      for (const server of cluster.nodes) {
        const answer = await send(server, 'ocsp', { method: 'POST', body, headers: { 'content-type': type } });
        assert.equal(answer.status, 200, `${type} through ${server.id}`);
        assert.deepEqual(Buffer.from(await answer.arrayBuffer()), body);
        assert.equal(answer.headers.get('content-type'), type);
        assert.equal(answer.headers.get('cache-control'), 'max-age=3600');
      }
});

test('HEAD is answered where a path declares it, with the headers that the mount lets out', async () => {
  for (const server of cluster.nodes) {
    const answer = await send(server, 'acme/new-nonce', { method: 'HEAD' });
    assert.equal(answer.status, 200);
    assert.match(answer.headers.get('replay-nonce'), /^\w{20}$/);
    assert.equal(answer.headers.get('x-other'), null);
    assert.equal((await send(server, 'ocsp', { method: 'HEAD' })).status, 405);
  }
});

test('an answer wrapped as a JWT is unwrapped by any node', async () => {
  const headers = { 'x-vault-wrap-ttl': '60', 'x-vault-wrap-format': 'jwt' };
  for (const [at, server] of cluster.nodes.entries()) {
    const { body } = await cluster.request(server, 'POST', 'sys/wrapping/wrap', { body: { a: 1 }, headers });
    assert.match(body.wrap_info.token, /^eyJ/);
    const other = cluster.nodes[(at + 1) % 3];
    const token = body.wrap_info.token;
    const found = await cluster.request(other, 'POST', 'sys/wrapping/lookup', { body: { token } });
    assert.equal(found.body.data.creation_path, 'sys/wrapping/wrap');
    const unwrapped = await cluster.request(other, 'POST', 'sys/wrapping/unwrap', { token });
    assert.deepEqual(unwrapped.body.data, { a: 1 });
  }
});
