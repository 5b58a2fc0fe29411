/** What engines do outside of the store: done once, undone where no answer came of it, whatever ends in between. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster } from '../harness/cluster.mjs';
import { isLong } from '../harness/long.mjs';
import { eventually, node, pause, root } from '../harness/program.mjs';
import { usersIn } from './outside-world.mjs';

/** How often a node is killed: at each place in turn. */
const ROUNDS = Number(process.env.KIT_ROUNDS ?? 3);
const PARALLEL = 12;

/** @type {Cluster} */
let cluster;
const folder = mkdtempSync(join(tmpdir(), 'coffer-outside-'));
before(async () => {
  cluster = await Cluster.start({ nodes: 3, command: [node, join(root, 'e2e/kit/faulty-server.mjs')] });
});
after(async () => {
  await cluster?.stop();
  rmSync(folder, { recursive: true, force: true });
});

async function ask(method, path, options) {
  const { status, body } = await cluster.request(await cluster.active(), method, path, options);
  assert.ok(status < 300, `${method} ${path} answered ${status}: ${JSON.stringify(body)}`);
  return body;
}

/** Mounts the faulty type with a world of its own. @returns {Promise<string>} that world's folder */
async function mount(path, options = {}) {
  const world = join(folder, path);
  mkdirSync(join(world, 'users'), { recursive: true });
  await ask('POST', `sys/mounts/${path}`, { body: { type: 'faulty', options: { ...options, world } } });
  return world;
}

async function leasesOf(path) {
  const { status, body } = await cluster.request(await cluster.active(), 'LIST', `sys/leases/lookup/${path}/users`);
  assert.ok(status === 200 || status === 404, `it answered ${status}`);
  return body.data?.keys ?? [];
}

const turnsIn = (world) =>
  readFileSync(join(world, 'turns'), 'utf8')
    .trim()
    .split('\n')
    .map((line) => line.split(' '))
    .map(([name, dueMs, atMs]) => ({ name, dueMs: Number(dueMs), atMs: Number(atMs) }));

test('parallel requests with one use-limited token: as many users as leases', async () => {
  const world = await mount('parallel');
  const { auth } = await ask('POST', 'auth/token/create', { body: { policies: ['root'], num_uses: 50 } });
  const active = await cluster.active();
  const answers = await Promise.all(
    Array.from({ length: PARALLEL }, () =>
      cluster.request(active, 'POST', 'parallel/users', { body: {}, token: auth.client_token }),
    ),
  );
  for (const { status, body } of answers) assert.equal(status, 200, JSON.stringify(body));
  assert.equal((await usersIn(world)).length, PARALLEL);
  assert.equal((await leasesOf('parallel')).length, PARALLEL);
});

test('a user whose answer fails is gone at once', async () => {
  const world = await mount('failing');
  const { status } = await cluster.request(await cluster.active(), 'POST', 'failing/users', { body: { fail: true } });
  assert.equal(status, 500);
  await eventually('the user is gone', async () => (await usersIn(world)).length === 0);
});

test('a client that goes away leaves no user behind', async () => {
  const world = await mount('impatient');
  const asked = ask('POST', 'impatient/users', { body: { between: 60_000 }, timeoutMs: 1000 });
  await assert.rejects(asked, { name: 'TimeoutError' });
  await eventually('the user is gone', async () => (await usersIn(world)).length === 0);
});

test('hooks that throw, hang or lose an error disturb no other mount', async () => {
  const faults = ['outside', 'undo', 'task'].flatMap((hook) =>
    ['throws', 'hangs', 'loses'].map((how) => ({ path: `${hook}-${how}`, options: { [hook]: how } })),
  );
  for (const { path, options } of faults) await mount(path, options);
  const world = await mount('beside');
  const active = await cluster.active();
  const stuck = faults.map(({ path }) =>
    cluster.request(active, 'POST', `${path}/users`, { body: { fail: true }, timeoutMs: 5000 }).catch((error) => error),
  );
  // More than may run at once.
  for (const how of ['throws', 'hangs', 'loses'])
    await Promise.all(
      Array.from({ length: 20 }, (_, n) => ask('POST', `task-${how}/turns/n${n}`, { body: { period: 1 } })),
    );
  await ask('POST', 'beside/turns/a', { body: { period: 500 } });
  assert.equal((await cluster.request(active, 'POST', 'beside/users', { body: { fail: true } })).status, 500);
  await eventually('the other mount has turns', async () => turnsIn(world).length > 2);
  await eventually('the other mount forgets its user', async () => (await usersIn(world)).length === 0);
  await Promise.all(stuck);
  for (const server of cluster.nodes) assert.ok(server.process.alive, `${server.id} ended${cluster.logs(2000)}`);
  for (const path of ['outside-throws', 'task-throws', 'task-loses', 'undo-throws'])
    await eventually(`the log names ${path}`, async () => active.process.log.includes(`${path}/`));
});

test(`killed between intent, effect, commit and answer, ${ROUNDS} times: as many users as leases, and no turn is missed`, async () => {
  const world = await mount('killed');
  await ask('POST', 'killed/turns/a', { body: { period: 1000 } });
  let ledMs = 0;
  for (let round = 0; round < ROUNDS; round++) {
    const active = await cluster.active();
    const place = ['before', 'between', 'after'][round % 3];
    const before = (await usersIn(world)).length;
    const asked = cluster.request(active, 'POST', 'killed/users', { body: { [place]: 5000 } }).catch((error) => error);
    if (place === 'before') await pause(300);
    else await eventually('a user', async () => (await usersIn(world)).length > before);
    // The commit takes some milliseconds, or is over.
    if (place !== 'between') await pause(Math.random() * 200);
    await cluster.kill(active);
    await asked;
    await cluster.active();
    ledMs = Date.now();
    await eventually(
      'as many users as leases',
      async () => {
        const users = (await usersIn(world)).length;
        // Whether the commit came first in the last case is open.
        return users === (await leasesOf('killed')).length && (place === 'after' || users === before);
      },
      isLong ? 10_000 : 50_000,
    );
    await eventually('a turn by the new leader', async () => turnsIn(world).at(-1).atMs > ledMs);
    await cluster.restart(active);
    await cluster.ready();
  }
  const turns = turnsIn(world);
  const due = new Set(turns.map(({ dueMs }) => dueMs));
  for (const { dueMs } of turns.slice(1)) assert.ok(due.has(dueMs - 1000), 'no turn is left out');
});
