/** Opens frozen data with this build, and asserts that it is whole. */
import assert from 'node:assert/strict';
import { Cluster } from '../../harness/cluster.mjs';
import { eventually } from '../../harness/program.mjs';
import { restore } from '../../harness/snapshots.mjs';
import { verifyStorage } from '../../harness/verify.mjs';
import { STORED_CORRECTIONS } from '../../releases/corrections.mjs';
import { descriptionOf, extractDirectory, snapshotOf } from './frozen-data.mjs';
import { statusOfRead } from './kinds.mjs';
import { ALL_RECORDS } from './records.mjs';

/** @typedef {import('node:test').TestContext} TestContext */

/** @typedef {{settings?: string, runtime?: () => object}} Options as `Cluster.start` takes them */

/** Configures a node, which does not run yet. @param {TestContext} t @param {string} name @param {Options} [options] */
export async function placeDirectory(t, name, options) {
  const cluster = await Cluster.start({ nodes: 0, initialise: false, ...options });
  t.after(() => cluster.stop());
  const { keys, token } = descriptionOf(name);
  Object.assign(cluster, { keys, token });
  const node = await cluster.place('node-1');
  extractDirectory(name, node.folder);
  cluster.configure(node);
  return cluster;
}

/** Starts a sealed node on a data directory. @param {TestContext} t @param {string} name @param {Options} [options] */
export async function startOnDirectory(t, name, options) {
  const cluster = await placeDirectory(t, name, options);
  await cluster.launch(cluster.nodes[0]);
  return cluster;
}

/** @param {TestContext} t @param {Options} [options] */
export async function startEmpty(t, options) {
  const cluster = await Cluster.start({ nodes: 1, ...options });
  t.after(() => cluster.stop());
  return cluster;
}

/** Restores a snapshot of another cluster, and takes over its leases. @param {Cluster} cluster @param {string} name */
export const forceRestore = (cluster, name) =>
  restore(cluster, cluster.nodes[0], snapshotOf(name), { force: true, query: '?take_over=true' });

/** Restores a snapshot into a new node, which seals. @param {TestContext} t @param {string} name @param {Options} [options] */
export async function startOnSnapshot(t, name, options) {
  const cluster = await startEmpty(t, options);
  const restored = await forceRestore(cluster, name);
  assert.ok(restored.status < 300, restored.text);
  await eventually('the node is sealed', () => isSealed(cluster));
  const { keys, token } = descriptionOf(name);
  return Object.assign(cluster, { keys, token });
}

/** @param {Cluster} cluster */
async function isSealed(cluster) {
  const { body } = await cluster.request(cluster.nodes[0], 'GET', 'sys/seal-status');
  return body.sealed;
}

/** @param {Cluster} cluster @param {RegExp} remedy what the error must name */
export async function assertStaysSealed(cluster, remedy) {
  const share = { body: { key: cluster.keys[0] } };
  const { status, body } = await cluster.request(cluster.nodes[0], 'PUT', 'sys/unseal', share);
  assert.equal(status, 400, JSON.stringify(body));
  assert.match(body.errors[0], remedy);
  assert.equal(await isSealed(cluster), true);
}

/** Starts the node with other settings. It is sealed afterwards. @param {Cluster} cluster @param {string} settings */
export async function relaunch(cluster, settings) {
  const [node] = cluster.nodes;
  await node.process.end();
  cluster.settings = settings;
  cluster.configure(node);
  await cluster.launch(node);
}

/** @param {Cluster} cluster */
export async function unseal(cluster) {
  await cluster.unseal(cluster.nodes[0]);
  await cluster.ready();
}

/** Returns the members of `now` that `then` has, at any depth: responses may gain fields. */
function sameMembers(now, then) {
  if ([now, then].some((value) => typeof value !== 'object' || value === null || Array.isArray(value))) return now;
  return Object.fromEntries(Object.keys(then).map((name) => [name, sameMembers(now[name], then[name])]));
}

/** Asserts that every field reads as the release returned it. @param {Cluster} cluster @param {string} name */
async function assertSameFields(cluster, name) {
  for (const [path, recorded] of Object.entries(descriptionOf(name).reads)) {
    const expected = { ...recorded, ...STORED_CORRECTIONS[path] };
    const { data } = await cluster.must('GET', path);
    assert.deepEqual({ [path]: sameMembers(data, expected) }, { [path]: expected });
  }
}

/** @param {Cluster} cluster */
async function assertLogins(cluster) {
  const logins = { 'userpass/login/ann': { password: 'secret' }, 'approle/login': { role_id: 'role-id' } };
  for (const [path, body] of Object.entries(logins)) {
    const { auth } = await cluster.must('POST', `auth/${path}`, body);
    assert.equal(await statusOfRead(cluster, auth.client_token), 200);
  }
}

/** Runs a subtest for each kind of record. They use the data up. @param {TestContext} t @param {Cluster} cluster */
export async function assertWhole(t, cluster, name) {
  await t.test('returns every field as the release did', () => assertSameFields(cluster, name));
  await t.test('lets its users log in and read', () => assertLogins(cluster));
  for (const [kind, kept] of Object.entries(descriptionOf(name).records))
    await t.test(`keeps its ${kind}`, () => ALL_RECORDS[kind].check(cluster, kept));
  await t.test('ends with intact storage', () => verifyStorage(cluster));
}
