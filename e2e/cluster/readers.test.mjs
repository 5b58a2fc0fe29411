/**
 * Reader threads of all nodes (docs/design/front.md), and of a node that is alone, where they ask nobody: no stale answer,
 * none to a revoked token, none of a sealed node or a former state, none that an audit device does not have.
 * Requests have the same bytes again and again, on connections that stay: that is what the threads answer.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, readdirSync } from 'node:fs';
import { connect } from 'node:net';
import { availableParallelism } from 'node:os';
import { text } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { Cluster } from '../cluster.mjs';
import { nowNs } from '../chaos/clock.mjs';
import { ask as askOnce, closeConnections } from '../chaos/http-client.mjs';
import { eventually, pause } from '../program.mjs';
import { restore, save } from './snapshots.mjs';
import { checkLinearizable, printOffence, registerModel } from '../../libs/testing/dist/linearizability/index.js';

/** On a busy machine all takes longer. */
const ask = (node, method, path, options) => askOnce(node, method, path, { ...options, timeoutMs: 60_000 });

let cluster;
async function start(nodes, settings = 'reader_threads = 2\n') {
  cluster = await Cluster.start({ nodes, settings });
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

/** How many answers reader threads have given. */
async function answersOf(node) {
  const { body } = await cluster.request(node, 'GET', 'sys/metrics?format=prometheus');
  return Number(/^vault_core_reader_answers(?:\{[^}]*\})? (\d+)/m.exec(body)?.[1]);
}

const threadsOf = ({ process: { pid } }) =>
  readdirSync(`/proc/${pid}/task`)
    .map((id) => readFileSync(`/proc/${pid}/task/${id}/comm`, 'utf8').trim())
    .filter((name) => name === 'reader').length;

/** The same question on many connections at once. */
const askOften = (node, token, path) => Promise.all(Array.from({ length: 8 }, () => ask(node, 'GET', path, { token })));

/** Until threads of all nodes have answered on connections that are there now. */
async function untilThreadsAnswer(token, path = 'kv/kept') {
  await eventually('reader threads answer', async () => {
    // Those from before the threads would take many more requests to go to one.
    closeConnections();
    const before = await Promise.all(cluster.nodes.map(answersOf));
    for (let round = 0; round < 4; round++)
      for (const node of cluster.nodes)
        for (const { status } of await askOften(node, token, path)) assert.equal(status, 200);
    // They count together what they answer, and tell it a little later.
    await pause(200);
    const now = await Promise.all(cluster.nodes.map(answersOf));
    return now.every((answers, index) => answers > before[index]);
  });
}

const sum = (numbers) => numbers.reduce((all, each) => all + each, 0);

const KEYS = ['a', 'b'];
const WRITES = 60;
const READERS = 12;

for (const nodes of [3, 1])
  describe(`reader threads of ${nodes} nodes`, () => {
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
      await untilThreadsAnswer(token);
      const before = await Promise.all(cluster.nodes.map(answersOf));
      await Promise.all([
        ...KEYS.map((key, index) => write(index, key)),
        ...Array.from({ length: READERS }, (_, index) => read(10 + index, cluster.nodes[index % nodes])),
      ]);
      const result = checkLinearizable(registerModel, operations);
      assert.equal(result.verdict, 'linearizable', result.offence && printOffence(result.offence));
      await eventually(
        'reader threads have answered',
        async () => sum(await Promise.all(cluster.nodes.map(answersOf))) > sum(before),
      );
    });

    it('give no answer to a token that was revoked, at whichever node', async () => {
      const active = await cluster.active();
      const made = await cluster.request(active, 'POST', 'auth/token/create', { body: { policies: ['reads'] } });
      const token = made.body.auth.client_token;
      await untilThreadsAnswer(token);
      const [standby = active] = await cluster.standbys();
      assert.equal((await cluster.request(standby, 'POST', 'auth/token/revoke', { body: { token } })).status, 204);
      const answers = await Promise.all(cluster.nodes.map((node) => askOften(node, token, 'kv/kept')));
      for (const { status } of answers.flat()) assert.equal(status, 403);
    });

    it('end with the unsealed state of their node, and come back with it', async () => {
      const { token } = cluster;
      await untilThreadsAnswer(token);
      const [standby = await cluster.active()] = await cluster.standbys();
      const threads = threadsOf(standby);
      assert.ok(threads > 0);
      assert.equal((await cluster.request(standby, 'PUT', 'sys/seal')).status, 204);
      for (const { status, outcome } of await askOften(standby, token, 'kv/kept'))
        assert.ok(status === 503 || outcome === 'unknown', `answered ${status}`);
      await eventually('no reader thread is left', () => threadsOf(standby) === 0);
      await cluster.unseal(standby);
      await cluster.ready();
      await eventually('the reader threads are back', () => threadsOf(standby) === threads);
      await untilThreadsAnswer(token);
    });

    it('give no answer of a state that a snapshot has replaced', async () => {
      const { token } = cluster;
      const active = await cluster.active();
      const archive = await save(cluster, active);
      assert.equal((await cluster.request(active, 'PUT', 'kv/kept', { body: { value: 'later' } })).status, 204);
      await untilThreadsAnswer(token);
      const resting = connect({ port: active.apiPort, host: '127.0.0.1' }).resume();
      resting.write('GET /v1/sys/health HTTP/1.1\r\nHost: x\r\n\r\n');
      await once(resting, 'data');
      assert.equal((await restore(cluster, active, archive)).status, 204);
      const answers = await Promise.all(cluster.nodes.map((node) => askOften(node, token, 'kv/kept')));
      for (const { status, body } of answers.flat()) assert.deepEqual([status, body?.data?.value], [200, 'x']);
      await pause(1000);
      assert.ok(!resting.closed, 'a connection outlasts the restore');
      resting.destroy();
      await untilThreadsAnswer(token);
    });

    it('give no answer that an audit device does not have, from the moment that there is one', async () => {
      const { token } = cluster;
      const active = await cluster.active();
      await untilThreadsAnswer(token);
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

/** Sends many requests at once, which keeps a node busier than this process. Resolves when all are answered. */
async function pipelined(node, token, count) {
  const socket = connect({ port: node.apiPort, host: '127.0.0.1' });
  const request = `GET /v1/kv/kept HTTP/1.1\r\nHost: x\r\nX-Vault-Token: ${token}\r\n`;
  socket.write(`${`${request}\r\n`.repeat(count - 1)}${request}Connection: close\r\n\r\n`);
  assert.equal((await text(socket)).split('HTTP/1.1 200').length - 1, count);
}

// A machine with one core starts no reader thread.
describe('a node without a setting for reader threads', { skip: availableParallelism() < 2 }, () => {
  before(() => start(1, ''));
  after(stop);

  it('has them only under a load of repeated reads, and takes open connections there', async () => {
    const { token } = cluster;
    const [node] = cluster.nodes;
    for (let round = 0; round < 50; round++) {
      await askOften(node, token, 'kv/kept');
      await pause(20);
    }
    assert.equal(threadsOf(node), 0);
    for (let round = 0; round < 100 && threadsOf(node) === 0; round++)
      await Promise.all([1, 2, 3, 4].map(() => pipelined(node, token, 5000)));
    assert.ok(threadsOf(node) > 0);
    await eventually('reader threads answer', async () => {
      for (let round = 0; round < 40; round++)
        for (const { status } of await askOften(node, token, 'kv/kept')) assert.equal(status, 200);
      return (await answersOf(node)) > 0;
    });
  });
});
