/**
 * Repeated reads at all nodes, on connections that stay open: none is stale, served to a revoked token or by a sealed
 * node, or missing from the audit log.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { after, before, describe, it } from 'node:test';
import { Cluster } from '../harness/cluster.mjs';
import { nowNs } from '../chaos/clock.mjs';
import { ask as askOnce, closeConnections } from '../chaos/http-client.mjs';
import { pause } from '../harness/program.mjs';
import { restore, save } from '../harness/snapshots.mjs';
import { checkLinearizable, printOffence, registerModel } from '../../libs/testing/dist/linearizability/index.js';

/** On a busy machine all takes longer. */
const ask = (node, method, path, options) => askOnce(node, method, path, { ...options, timeoutMs: 60_000 });

let cluster;
async function start(nodes) {
  cluster = await Cluster.start({ nodes });
  await cluster.mountKv();
  const active = await cluster.active();
  await cluster.request(active, 'PUT', 'kv/kept', { body: { value: 'x' } });
  const policy = 'path "kv/*" { capabilities = ["read"] }';
  await cluster.request(active, 'PUT', 'sys/policies/acl/reads', { body: { policy } });
}
async function stop() {
  closeConnections();
  await cluster?.stop();
  cluster = undefined;
}

/** The same question on many connections at once. */
const askOften = (node, token, path) => Promise.all(Array.from({ length: 8 }, () => ask(node, 'GET', path, { token })));

/** Fills every cache on the way, at all nodes. */
async function warmUp(token) {
  for (const node of cluster.nodes)
    for (const { status } of await askOften(node, token, 'kv/kept')) assert.equal(status, 200);
}

const KEYS = ['a', 'b'];
const WRITES = 60;
const READERS = 12;

for (const nodes of [3, 1])
  describe(`repeated reads at ${nodes} nodes`, () => {
    before(() => start(nodes));
    after(stop);

    it('show each write to every read that begins after it, at all nodes', async () => {
      const { token } = cluster;
      const operations = [];
      let written = 0;
      const write = async (client, key) => {
        for (let count = 0; count < WRITES; count++) {
          const input = { kind: 'put', key, value: `${client}-${count}` };
          const start = nowNs();
          const node = cluster.nodes[count % cluster.nodes.length];
          const { status, why } = await ask(node, 'PUT', `kv/${key}`, { token, body: { value: input.value } });
          assert.equal(status, 204, why);
          operations.push({ client, input, output: { kind: 'stored' }, start, end: nowNs() });
          written++;
          await pause(20);
        }
      };
      const read = async (client, node) => {
        for (let count = 0; written < WRITES * KEYS.length; count++) {
          const key = KEYS[count % KEYS.length];
          const start = nowNs();
          const { status, body, why } = await ask(node, 'GET', `kv/${key}`, { token });
          assert.ok(status === 200 || status === 404, why);
          const output = { kind: 'got', value: body.data?.value };
          operations.push({ client, input: { kind: 'get', key }, output, start, end: nowNs() });
        }
      };
      await warmUp(token);
      await Promise.all([
        ...KEYS.map((key, index) => write(index, key)),
        ...Array.from({ length: READERS }, (_, index) => read(10 + index, cluster.nodes[index % nodes])),
      ]);
      const result = checkLinearizable(registerModel, operations);
      assert.equal(result.verdict, 'linearizable', result.offence && printOffence(result.offence));
    });

    it('get no response to a token that was revoked, at whichever node', async () => {
      const active = await cluster.active();
      const made = await cluster.request(active, 'POST', 'auth/token/create', { body: { policies: ['reads'] } });
      const token = made.body.auth.client_token;
      await warmUp(token);
      const [standby = active] = await cluster.standbys();
      assert.equal((await cluster.request(standby, 'POST', 'auth/token/revoke', { body: { token } })).status, 204);
      const answers = await Promise.all(cluster.nodes.map((node) => askOften(node, token, 'kv/kept')));
      for (const { status } of answers.flat()) assert.equal(status, 403);
    });

    it('are refused while their node is sealed', async () => {
      const { token } = cluster;
      await warmUp(token);
      const [standby = await cluster.active()] = await cluster.standbys();
      assert.equal((await cluster.request(standby, 'PUT', 'sys/seal')).status, 204);
      for (const { status, outcome } of await askOften(standby, token, 'kv/kept'))
        assert.ok(status === 503 || outcome === 'unknown', `answered ${status}`);
      await cluster.unseal(standby);
      await cluster.ready();
      await warmUp(token);
    });

    it('get no response of a state that a snapshot has replaced', async () => {
      const { token } = cluster;
      const active = await cluster.active();
      const archive = await save(cluster, active);
      assert.equal((await cluster.request(active, 'PUT', 'kv/kept', { body: { value: 'later' } })).status, 204);
      await warmUp(token);
      const resting = connect({ port: active.apiPort, host: '127.0.0.1' }).resume();
      resting.write('GET /v1/sys/health HTTP/1.1\r\nHost: x\r\n\r\n');
      await once(resting, 'data');
      assert.equal((await restore(cluster, active, archive)).status, 204);
      const answers = await Promise.all(cluster.nodes.map((node) => askOften(node, token, 'kv/kept')));
      for (const { status, body } of answers.flat()) assert.deepEqual([status, body?.data?.value], [200, 'x']);
      await pause(1000);
      assert.ok(!resting.closed, 'a connection outlasts the restore');
      resting.destroy();
      await warmUp(token);
    });

    it('get no response that an audit device does not have, from the moment that there is one', async () => {
      const { token } = cluster;
      const active = await cluster.active();
      await warmUp(token);
      const file = `${cluster.folder}/audit.log`;
      const options = { file_path: file };
      const { status } = await cluster.request(active, 'PUT', 'sys/audit/file', { body: { type: 'file', options } });
      assert.equal(status, 204);
      let answers = 0;
      for (let round = 0; round < 20; round++) answers += (await askOften(active, token, 'kv/kept')).length;
      const lines = readFileSync(file, 'utf8')
        .split('\n')
        .filter((line) => line.includes('"path":"kv/kept"'));
      assert.equal(lines.length, answers * 2);
    });
  });
