/**
 * Writes that reader threads draft (docs/design/drafts.md): clients cannot tell them from others, none is lost or made
 * twice, and none gets past what would stop another write.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { after, afterEach, before, describe, it } from 'node:test';
import { load, requestText } from '../bench/wrk.mjs';
import { Cluster } from '../cluster.mjs';
import { nowNs } from '../chaos/clock.mjs';
import { eventually, pause } from '../program.mjs';
import { restore, save } from './snapshots.mjs';
import { SteadyClient } from './steady-client.mjs';
import { checkLinearizable, printOffence, registerModel } from '../../libs/testing/dist/linearizability/index.js';

let cluster;
let mounts = 0;
const clients = [];

async function start(nodes, settings = 'reader_threads = 2\n') {
  cluster = await Cluster.start({ nodes, settings });
}
const stop = () => cluster?.stop();
afterEach(() => clients.splice(0).forEach((client) => client.end()));

/** A new mount. @param within a namespace with its slash */
async function mount(version = '2', within = '') {
  const path = `kv-${++mounts}`;
  await cluster.must('POST', `${within}sys/mounts/${path}`, { type: 'kv', options: { version } });
  return within + path;
}

/** A token whose one policy has the name of the mount. */
async function tokenFor(kv, more = '') {
  const policy = `path "${kv}/*" { capabilities = ["create", "update"] }\n${more}`;
  await cluster.must('PUT', `sys/policies/acl/${kv}`, { policy });
  return (await cluster.must('POST', 'auth/token/create', { policies: [kv] })).auth.client_token;
}

async function drafted(node) {
  const { body } = await cluster.request(node, 'GET', 'sys/metrics?format=prometheus');
  return Number(/^vault_core_drafted_writes(?:\{[^}]*\})? (\d+)/m.exec(body)?.[1]);
}

function clientOf(node, token = cluster.token, more = '') {
  const client = new SteadyClient(node, token, more);
  clients.push(client);
  return client;
}

const SECRET = { data: { a: 'b' } };

/** Writes until a thread drafts that. */
async function untilDrafted(client, path) {
  const node = await cluster.active();
  await eventually('a write is drafted', async () => {
    for (let count = 0; count < 8; count++) assert.ok([200, 204].includes((await client.write(path, SECRET)).status));
    const before = await drafted(node);
    await client.write(path, SECRET);
    return (await drafted(node)) > before;
  });
  return client;
}

const drafting = async (path, token, more) => untilDrafted(clientOf(await cluster.active(), token, more), path);

/** All of an answer that does not change from time to time, or from mount to mount. */
const lasting = ({ head, text }) =>
  (head + text)
    .replace(/^(date|x-vault-index|content-length): .*$/gim, '$1')
    .replace(/"request_id":"[^"]{36}"|\d{4}-\d\d-\d\dT[\d:.]+Z|kv-\d+/g, '');

/** Writes of all kinds, by name and body. */
const VARIOUS = [
  ...Array.from({ length: 12 }, (_, count) => ['many', { data: { count, text: 'ä€𝄞'.repeat(count * 4) } }]),
  ['numbers', '{"data":{"large":12345678901234567890,"exact":1.50,"__proto__":1,"half":"\\ud800"}}'],
  ['a%20b/%C3%A4', SECRET],
  ['a%2Fb', SECRET],
  ['described', SECRET],
  ...[0, 0, 1, '2', 'x'].map((cas) => ['counted', { ...SECRET, options: { cas } }]),
  ...[{}, { data: null }, { data: [] }, { data: 'text' }, { ...SECRET, more: 1 }, { ...SECRET, path: 'other' }].map(
    (body) => ['odd', body],
  ),
  ...['', '[]', '{"data":', `${'{"data":'.repeat(600)}1${'}'.repeat(600)}`, Buffer.from([0x7b, 0xff])].map((body) => [
    'bad',
    body,
  ]),
  ...['', 'folder/', 'a//b', 'a/../b', 'a%00', '%ff', 'a?help=1', 'a?x=1'].map((name) => [name, SECRET]),
  ['large', { data: { a: 'x'.repeat(17_000) } }],
];

describe('a write that is drafted', () => {
  before(() => start(1));
  after(stop);

  for (const [version, folder] of [
    ['1', ''],
    ['2', 'data/'],
  ])
    it(`has the answer and the effect of one that goes the whole way, in KV ${version}`, async () => {
      const [node] = cluster.nodes;
      const [ours, theirs] = [await mount(version), await mount(version)];
      if (version === '2')
        for (const kv of [ours, theirs])
          await cluster.must('POST', `${kv}/metadata/described`, { custom_metadata: { ü: '€' } });
      const client = await drafting(`${ours}/${folder}first`);
      // With this header a write gets no licence.
      const other = clientOf(node, cluster.token, 'X-Vault-Inconsistent: allow-stale\r\n');
      const before = await drafted(node);
      for (const [name, body] of VARIOUS) {
        const answers = [await client.write(`${ours}/${folder}${name}`, body)];
        answers.push(await other.write(`${theirs}/${folder}${name}`, body));
        assert.equal(lasting(answers[0]), lasting(answers[1]), name);
      }
      assert.ok((await drafted(node)) >= before + 18);
      const read = async (path) =>
        lasting({ head: '', text: JSON.stringify((await cluster.request(node, 'GET', path)).body) });
      const versions = version === '2' ? [2, 3, 11].map((number) => `data/many?version=${number}`) : [];
      const names = ['many', 'numbers', 'a%20b/%C3%A4', 'a/b', 'odd'].map((name) => folder + name);
      for (const path of [...names, ...versions, 'metadata/many', 'metadata/counted'])
        assert.equal(await read(`${ours}/${path}`), await read(`${theirs}/${path}`), path);
    });

  it('stays in its order among requests that are sent at once', async () => {
    const path = `${await mount()}/data/a`;
    const client = await drafting(path);
    const first = (await client.write(path, SECRET)).data.version;
    for (let count = 0; count < 40; count++) {
      client.send(client.request(path, SECRET));
      if (count % 3 === 0) await pause(1);
    }
    for (let count = 1; count <= 40; count++) assert.equal((await client.answer()).data.version, first + count);
  });

  it('keeps to its namespace, named by header or by path', async () => {
    await cluster.must('POST', 'sys/namespaces/team', {});
    const whole = await mount('2', 'team/');
    const kv = whole.slice('team/'.length);
    const [byHeader, byPath] = [
      await drafting(`${kv}/data/a`, cluster.token, 'X-Vault-Namespace: team\r\n'),
      await drafting(`${whole}/data/b`),
    ];
    assert.match((await byHeader.write(`${kv}/data/c`, SECRET)).head, /x-vault-namespace: team/);
    assert.equal((await byPath.write(`${whole}/data/c`, SECRET)).data.version, 2);
    assert.equal((await byPath.write(`${kv}/data/c`, SECRET)).status, 404);
    await cluster.must('POST', 'sys/namespaces/api-lock/lock/team', {});
    assert.equal((await byPath.write(`${whole}/data/c`, SECRET)).status, 503);
  });

  it('gets past no rule beside its folder', async () => {
    const kv = await mount();
    const client = await drafting(
      `${kv}/data/own/a`,
      await tokenFor(kv, `path "${kv}/data/other*" { capabilities = ["deny"] }`),
    );
    for (const name of ['other', 'own%2F..%2Fother', 'own/../other'])
      assert.ok((await client.write(`${kv}/data/${name}`, SECRET)).status >= 400, name);
  });

  const deny = (kv) => ({ policy: `path "${kv}/*" { capabilities = ["deny"] }` });
  for (const [what, status, change] of [
    ['its token is revoked', 403, (_, token) => cluster.must('POST', 'auth/token/revoke', { token })],
    ['its policy denies', 403, (kv) => cluster.must('PUT', `sys/policies/acl/${kv}`, deny(kv))],
    ['the mount wants a version', 400, (kv) => cluster.must('POST', `${kv}/config`, { cas_required: true })],
    ['the secret wants a version', 400, (kv) => cluster.must('POST', `${kv}/metadata/a`, { cas_required: true })],
    ['the mount is gone', 404, (kv) => cluster.must('DELETE', `sys/mounts/${kv}`)],
  ])
    it(`is refused from the moment that ${what}`, async () => {
      const kv = await mount();
      const token = await tokenFor(kv);
      const client = await drafting(`${kv}/data/a`, token);
      await change(kv, token);
      assert.equal((await client.write(`${kv}/data/a`, SECRET)).status, status);
    });

  it('is counted by a rate limit from the moment that there is one', async () => {
    const kv = await mount();
    const client = await drafting(`${kv}/data/a`);
    await cluster.must('POST', 'sys/quotas/rate-limit/few', { path: `${kv}/data/b`, rate: 2, interval: '1h' });
    for (let count = 0; count < 20; count++) await client.write(`${kv}/data/a`, SECRET);
    const statuses = [];
    for (let count = 0; count < 3; count++) statuses.push((await client.write(`${kv}/data/b`, SECRET)).status);
    await cluster.must('DELETE', 'sys/quotas/rate-limit/few');
    assert.deepEqual(statuses, [200, 200, 429]);
  });

  it('is recorded from the moment that there is an audit device', async () => {
    const path = `${await mount()}/data/a`;
    const client = await drafting(path);
    const file = `${cluster.folder}/audit.log`;
    await cluster.must('PUT', 'sys/audit/file', { type: 'file', options: { file_path: file } });
    for (let count = 0; count < 20; count++) await client.write(path, SECRET);
    await cluster.must('DELETE', 'sys/audit/file');
    assert.equal(readFileSync(file, 'utf8').split(`"path":"${path}"`).length - 1, 40);
  });

  it('is told to who listens for events', async () => {
    const kv = await mount();
    const [node] = cluster.nodes;
    const url = `${node.url.replace('http', 'ws')}/v1/sys/events/subscribe/kv-v2/data-write?json=true`;
    const socket = new WebSocket(url, { headers: { 'X-Vault-Token': cluster.token } });
    const heard = [];
    socket.onmessage = ({ data }) => heard.push(JSON.parse(data).data.event.metadata);
    await eventually('it is subscribed', () => socket.readyState === WebSocket.OPEN);
    const client = await drafting(`${kv}/data/a`);
    const { version } = (await client.write(`${kv}/data/a`, SECRET)).data;
    await eventually('all events are heard', () => heard.length === version);
    socket.close();
    assert.deepEqual([heard.at(-1).path, heard.at(-1).current_version], [`${kv}/data/a`, String(version)]);
  });

  it('goes on from the state that a rotation, a restore and a sealing leave', async () => {
    const [node] = cluster.nodes;
    const kv = await mount();
    const path = `${kv}/data/a`;
    // Each draft reads it, and none writes it under the new key.
    await cluster.must('POST', `${kv}/config`, { max_versions: 5 });
    const client = await drafting(path);
    await cluster.must('POST', 'sys/rotate', {});
    await untilDrafted(client, path);
    const { version } = (await client.write(path, SECRET)).data;
    const archive = await save(cluster, node);
    await client.write(path, SECRET);
    assert.equal((await restore(cluster, node, archive)).status, 204);
    assert.equal((await client.write(path, SECRET)).data.version, version + 1);
    await untilDrafted(client, path);
    await cluster.must('PUT', 'sys/seal');
    assert.ok([0, 503].includes((await client.write(path, SECRET)).status));
    await cluster.unseal(node);
    await cluster.ready();
    await drafting(path);
  });
});

describe('a node with one reader thread', () => {
  before(() => start(1, 'reader_threads = 1\n'));
  after(stop);

  it('drafts nothing', async () => {
    const path = `${await mount()}/data/a`;
    for (const client of [1, 2, 3].map(() => clientOf(cluster.nodes[0])))
      for (let count = 0; count < 50; count++) assert.equal((await client.write(path, SECRET)).status, 200);
    assert.equal(await drafted(cluster.nodes[0]), 0);
  });
});

// A machine with one core starts no reader thread.
describe('a node without a setting for reader threads', { skip: availableParallelism() < 2 }, () => {
  /** Rests as long as the work took. So the node is busy for half of its time at most, however slow the machine is. */
  async function calmly(work) {
    const begunMs = performance.now();
    await work();
    await pause(20 + performance.now() - begunMs);
  }

  // The node's first look at its load reaches back to its start.
  before(() => calmly(() => start(1, '')));
  after(stop);

  it('drafts under a load of writes, and not before', async () => {
    const [kv, [node], { token }] = [await mount(), cluster.nodes, cluster];
    const client = clientOf(node);
    for (let count = 0; count < 70; count++)
      await calmly(async () => assert.equal((await client.write(`${kv}/data/calm`, SECRET)).status, 200));
    assert.equal(await drafted(node), 0);
    const write = (_, index) => requestText('POST', `${kv}/data/k${index}`, { token, body: SECRET });
    const requests = Array.from({ length: 1000 }, write);
    const until = eventually('writes are drafted', async () => (await drafted(node)) > 1000);
    await Promise.all([until, load({ port: node.apiPort, requests, seconds: 600, connections: 128, until })]);
  });
});

describe('writes that the leader of three drafts', () => {
  before(() => start(3));
  after(stop);

  it('are linearizable with reads and writes at all nodes', async () => {
    const kv = await mount('1');
    const active = await cluster.active();
    const writers = [
      await drafting(`${kv}/first`),
      await drafting(`${kv}/first`),
      clientOf((await cluster.standbys())[0]),
    ];
    const [operations, before] = [[], await drafted(active)];
    let writing = writers.length;
    const write = async (writer, client) => {
      for (let count = 0; count < 100; count++) {
        const [input, start] = [{ kind: 'put', key: `k${count % 3}`, value: `${client}-${count}` }, nowNs()];
        assert.equal((await writer.write(`${kv}/${input.key}`, { value: input.value })).status, 204);
        operations.push({ client, input, output: { kind: 'stored' }, start, end: nowNs() });
      }
      writing--;
    };
    const read = async (node, index) => {
      for (let count = 0; writing > 0; count++) {
        const [input, start] = [{ kind: 'get', key: `k${count % 3}` }, nowNs()];
        const { status, body } = await cluster.request(node, 'GET', `${kv}/${input.key}`);
        assert.ok(status === 200 || status === 404);
        operations.push({
          client: 10 + index,
          input,
          output: { kind: 'got', value: body.data?.value },
          start,
          end: nowNs(),
        });
      }
    };
    await Promise.all([...writers.map(write), ...cluster.nodes.map(read)]);
    const result = checkLinearizable(registerModel, operations);
    assert.equal(result.verdict, 'linearizable', result.offence && printOffence(result.offence));
    assert.ok((await drafted(active)) > before + 50);
  });

  /**
   * Twelve clients add versions to six secrets while something happens. Each acknowledged write is its version then,
   * and no write is there twice.
   *
   * @returns the answers
   */
  async function addVersions(happen) {
    const kv = await mount();
    await cluster.must('POST', `${kv}/config`, { max_versions: 1000 });
    const active = await cluster.active();
    const writers = [];
    while (writers.length < 12) writers.push(await drafting(`${kv}/data/first-${writers.length}`));
    const [writes, before] = [[], await drafted(active)];
    let hasHappened = false;
    const write = async (writer, index) => {
      for (let count = 0, after = 0; after < 5; count++, after += Number(hasHappened)) {
        // Records with many more versions are too large for a draft.
        const [name, value] = [`k${(index + count) % 6}-${Math.floor(count / 50)}`, `${index}-${count}`];
        const answer = await writer.write(`${kv}/data/${name}`, { data: { value } });
        writes.push({ name, value, ...answer });
        if (answer.status === 0 || /connection: close/i.test(answer.head)) return;
      }
    };
    const all = Promise.all(writers.map(write));
    await eventually('writes are drafted', async () => (await drafted(active)) > before + 100);
    await happen(active);
    hasHappened = true;
    await all;
    const [node, stored] = [await cluster.active(), new Map()];
    for (const name of new Set(writes.map((each) => each.name)))
      for (let version = 1; ; version++) {
        const { status, body } = await cluster.request(node, 'GET', `${kv}/data/${name}?version=${version}`);
        if (status === 404) break;
        assert.ok(!stored.has(body.data.data.value), `${body.data.data.value} is there twice`);
        stored.set(body.data.data.value, version);
      }
    for (const { value, status, data, text } of writes)
      if (status === 200) assert.equal(stored.get(value), data.version, value);
      else if (status !== 0 && !text.includes('unknown')) assert.equal(stored.get(value), undefined, text);
    return writes;
  }

  it('are all answered where it steps down', async () => {
    const writes = await addVersions(() => cluster.must('PUT', 'sys/step-down'));
    assert.deepEqual(new Set(writes.map(({ status }) => status)), new Set([200]));
  });

  it('are all answered where it is told to end', async () => {
    const writes = await addVersions(async (active) => {
      await active.process.end();
      await cluster.restart(active);
    });
    assert.deepEqual(new Set(writes.map(({ status }) => status)), new Set([200]));
  });

  it('are there, or were not acknowledged, where it is paused or killed', async () => {
    await addVersions(async (active) => {
      active.process.signal('SIGSTOP');
      await pause(4000);
      active.process.signal('SIGCONT');
    });
    await addVersions(async (active) => {
      await cluster.kill(active);
      await cluster.restart(active);
    });
  });
});
