/** Writes on connections that stay open: none is lost or made twice, and each is authorized anew. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, afterEach, before, describe, it } from 'node:test';
import { Cluster } from '../harness/cluster.mjs';
import { nowNs } from '../chaos/clock.mjs';
import { eventually, pause } from '../harness/program.mjs';
import { restore, save } from '../harness/snapshots.mjs';
import { SteadyClient } from './steady-client.mjs';
import { checkLinearizable, printOffence, registerModel } from '../../libs/testing/dist/linearizability/index.js';

let cluster;
let mounts = 0;
const clients = [];

async function start(nodes) {
  cluster = await Cluster.start({ nodes });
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

function clientOf(node, token = cluster.token, more = '') {
  const client = new SteadyClient(node, token, more);
  clients.push(client);
  return client;
}

const SECRET = { data: { a: 'b' } };

/** Writes a few times, so that the connection is authenticated and every cache on the way is filled. */
async function warmUp(client, path) {
  for (let count = 0; count < 3; count++) assert.ok([200, 204].includes((await client.write(path, SECRET)).status));
  return client;
}

const warmClient = async (path, token, more) => warmUp(clientOf(await cluster.active(), token, more), path);

describe('a write on a connection that has written before', () => {
  before(() => start(1));
  after(stop);

  it('stays in its order among requests that are sent at once', async () => {
    const path = `${await mount()}/data/a`;
    const client = await warmClient(path);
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
      await warmClient(`${kv}/data/a`, cluster.token, 'X-Vault-Namespace: team\r\n'),
      await warmClient(`${whole}/data/b`),
    ];
    assert.match((await byHeader.write(`${kv}/data/c`, SECRET)).head, /x-vault-namespace: team/);
    assert.equal((await byPath.write(`${whole}/data/c`, SECRET)).data.version, 2);
    assert.equal((await byPath.write(`${kv}/data/c`, SECRET)).status, 404);
    await cluster.must('POST', 'sys/namespaces/api-lock/lock/team', {});
    assert.equal((await byPath.write(`${whole}/data/c`, SECRET)).status, 503);
  });

  it('gets past no rule beside its folder', async () => {
    const kv = await mount();
    const client = await warmClient(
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
      const client = await warmClient(`${kv}/data/a`, token);
      await change(kv, token);
      assert.equal((await client.write(`${kv}/data/a`, SECRET)).status, status);
    });

  it('is counted by a rate limit from the moment that there is one', async () => {
    const kv = await mount();
    const client = await warmClient(`${kv}/data/a`);
    await cluster.must('POST', 'sys/quotas/rate-limit/few', { path: `${kv}/data/b`, rate: 2, interval: '1h' });
    for (let count = 0; count < 20; count++) await client.write(`${kv}/data/a`, SECRET);
    const statuses = [];
    for (let count = 0; count < 3; count++) statuses.push((await client.write(`${kv}/data/b`, SECRET)).status);
    await cluster.must('DELETE', 'sys/quotas/rate-limit/few');
    assert.deepEqual(statuses, [200, 200, 429]);
  });

  it('is recorded from the moment that there is an audit device', async () => {
    const path = `${await mount()}/data/a`;
    const client = await warmClient(path);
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
    const client = await warmClient(`${kv}/data/a`);
    const { version } = (await client.write(`${kv}/data/a`, SECRET)).data;
    await eventually('all events are heard', () => heard.length === version);
    socket.close();
    assert.deepEqual([heard.at(-1).path, heard.at(-1).current_version], [`${kv}/data/a`, String(version)]);
  });

  it('goes on from the state that a rotation, a restore and a sealing leave', async () => {
    const [node] = cluster.nodes;
    const kv = await mount();
    const path = `${kv}/data/a`;
    // Each write reads it, and none stores it under the new key.
    await cluster.must('POST', `${kv}/config`, { max_versions: 5 });
    const client = await warmClient(path);
    await cluster.must('POST', 'sys/rotate', {});
    await warmUp(client, path);
    const { version } = (await client.write(path, SECRET)).data;
    const archive = await save(cluster, node);
    await client.write(path, SECRET);
    assert.equal((await restore(cluster, node, archive)).status, 204);
    assert.equal((await client.write(path, SECRET)).data.version, version + 1);
    await warmUp(client, path);
    await cluster.must('PUT', 'sys/seal');
    assert.ok([0, 503].includes((await client.write(path, SECRET)).status));
    await cluster.unseal(node);
    await cluster.ready();
    await warmClient(path);
  });
});

describe('writes at the leader of three nodes', () => {
  before(() => start(3));
  after(stop);

  it('are linearizable with reads and writes at all nodes', async () => {
    const kv = await mount('1');
    const writers = [
      await warmClient(`${kv}/first`),
      await warmClient(`${kv}/first`),
      clientOf((await cluster.standbys())[0]),
    ];
    const operations = [];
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
    while (writers.length < 12) writers.push(await warmClient(`${kv}/data/first-${writers.length}`));
    const writes = [];
    let hasHappened = false;
    const write = async (writer, index) => {
      for (let count = 0, after = 0; after < 5; count++, after += Number(hasHappened)) {
        const [name, value] = [`k${(index + count) % 6}-${Math.floor(count / 50)}`, `${index}-${count}`];
        const answer = await writer.write(`${kv}/data/${name}`, { data: { value } });
        writes.push({ name, value, ...answer });
        if (answer.status === 0 || /connection: close/i.test(answer.head)) return;
      }
    };
    const all = Promise.all(writers.map(write));
    await eventually('writes are under way', () => writes.length > 100);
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
