/** What an engine does wrong stays with its mount: the node goes on, serves the others, and its log names the mount. */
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
  await cluster.mountKv();
});
after(() => cluster?.stop());

async function ask(server, method, path, options) {
  const { status, body } = await cluster.request(server, method, path, options);
  assert.ok(status < 300, `${method} ${path} answered ${status}: ${JSON.stringify(body)}`);
  return body;
}

const mount = async (path, options) =>
  ask(await cluster.active(), 'POST', `sys/mounts/${path}`, { body: { type: 'faulty', options }, timeoutMs: 30_000 });

/** All nodes live, are healthy and serve another mount; one of their logs says what happened to whom. */
async function othersAreWell(path, text) {
  for (const server of cluster.nodes) assert.ok(server.process.alive, `${server.id} ended${cluster.logs(2000)}`);
  await cluster.ready();
  for (const server of cluster.nodes) {
    await ask(server, 'POST', 'kv/a', { body: { value: path } });
    assert.equal((await ask(server, 'GET', 'kv/a')).data.value, path);
  }
  await eventually(`the log names ${path}`, async () =>
    cluster.nodes.some(({ process }) =>
      process.log.split('\n').some((line) => line.includes(path) && line.includes('faulty') && line.includes(text)),
    ),
  );
}

/** The mount serves on all nodes. */
async function recovers(path) {
  for (const server of cluster.nodes)
    await eventually(`${server.id} serves ${path}`, async () => {
      await ask(server, 'POST', `${path}item/a`, { body: { value: 'v' } });
      return (await ask(server, 'GET', `${path}item/a`)).data.value === 'v';
    });
}

const tune = async (path, options) =>
  ask(await cluster.active(), 'POST', `sys/mounts/${path}tune`, { body: { options }, timeoutMs: 30_000 });

test('an `invalidate` that throws', async () => {
  await mount('invalidate', { invalidate: 'throws' });
  await ask(await cluster.active(), 'POST', 'invalidate/item/a', { body: { value: 'v' } });
  await othersAreWell('invalidate/', 'invalidate fails on purpose');
  await tune('invalidate/', { invalidate: '' });
  await recovers('invalidate/');
});

test('errors that a client library leaves to nobody', async () => {
  await mount('library', {});
  for (const kind of ['rejection', 'event', 'timer']) {
    await ask(await cluster.active(), 'POST', `library/lost/${kind}`);
    await othersAreWell('library/', `${kind} lost on purpose`);
  }
  await recovers('library/');
});

for (const [hook, how] of [
  ['create', 'throws'],
  ['create', 'hangs'],
  ['start', 'throws'],
  ['start', 'hangs'],
])
  test(`a \`${hook}\` that ${how}`, async () => {
    const name = `${hook}-${how}`;
    const path = `${name}/`;
    await mount(name, { [hook]: how });
    const { status, body } = await cluster.request(await cluster.active(), 'GET', `${path}item/a`);
    assert.ok(status === 500 || status === 503, `it answered ${status}`);
    assert.match(body.errors[0], new RegExp(`^the mount at ${path} .*(try again|the server is retrying)`));
    // A start that hangs is logged after a minute.
    if (!(hook === 'start' && how === 'hangs')) await othersAreWell(path, hook);
    await tune(path, { [hook]: '' });
    if (!(hook === 'start' && how === 'hangs')) await recovers(path);
  });

test('a revocation that hangs', async () => {
  await mount('revoke', { revoke: 'hangs' });
  await mount('sound', {});
  const active = await cluster.active();
  for (let n = 0; n < 40; n++) await ask(active, 'GET', 'revoke/creds', { body: undefined });
  const { lease_id: lease } = await ask(active, 'GET', 'sound/creds');
  await ask(active, 'PUT', 'sys/leases/revoke-prefix/revoke', { body: { sync: false } });
  await ask(active, 'PUT', 'sys/leases/revoke', { body: { lease_id: lease } });
  await eventually('the lease of the other mount is gone', async () => {
    const { status } = await cluster.request(active, 'PUT', 'sys/leases/lookup', { body: { lease_id: lease } });
    return status === 400;
  });
  const { body } = await cluster.request(active, 'LIST', 'sys/leases/lookup/revoke/creds');
  assert.equal(body.data.keys.length, 40);
});

test('a mount that is removed while it makes something: nothing is left', async () => {
  await mount('removed', {});
  await mount('other', {});
  const active = await cluster.active();
  const making = ask(active, 'GET', 'removed/slow-user');
  const users = async () => (await ask(active, 'LIST', 'other/slow-user')).data;
  await eventually('the user is being made', async () => (await users()).begun > 0);
  await ask(active, 'DELETE', 'sys/mounts/removed');
  assert.ok((await making).lease_id);
  assert.equal((await users()).count, 0);
});

test('a `stop` that throws or hangs: the node seals', async () => {
  await mount('stop-throws', { stop: 'throws' });
  await mount('stop-hangs', { stop: 'hangs' });
  for (const server of cluster.nodes) {
    await ask(server, 'PUT', 'sys/seal', { timeoutMs: 30_000 });
    assert.equal((await ask(server, 'GET', 'sys/seal-status')).sealed, true);
    for (const name of ['stop-throws/', 'stop-hangs/'])
      assert.ok(server.process.log.split('\n').some((line) => line.includes(name) && line.includes('did not stop')));
    await cluster.unseal(server);
    await cluster.ready();
  }
});
