/** Upgrades from a release's own program to this build, under load and with default timing. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from '../harness/cluster.mjs';
import { Site, assertEqualCopy, caughtUp, link, switchOver } from '../harness/sites.mjs';
import { isLong } from '../harness/long.mjs';
import { eventually, root, serverCommand } from '../harness/program.mjs';
import { verifyStorage } from '../harness/verify.mjs';
import {
  allHealthyVoters,
  assertNoneLost,
  autopilotState,
  currentFormat,
  formatReached,
  optionsFor,
  rollingUpgrade,
  underLoad,
} from './upgrade.mjs';

const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));

/** @returns {Promise<string>} a token that may read `kv/before` and nothing else there */
async function fill(cluster) {
  await cluster.mountKv();
  await cluster.must('PUT', 'kv/before', { value: 'kept' });
  await cluster.must('PUT', 'sys/policies/acl/reader', { policy: 'path "kv/before" { capabilities = ["read"] }' });
  return (await cluster.must('POST', 'auth/token/create', { policies: ['reader'] })).auth.client_token;
}

/** A cluster reports the edition that it was initialized with: `ent` from data format 8 on. */
const editionOf = (release) => (release.format >= 8 ? '.ent' : '');

async function assertServes(cluster, token, expectedVersion) {
  await cluster.ready();
  for (const node of cluster.nodes) {
    const read = (path) => cluster.request(node, 'GET', path, { token });
    assert.equal((await read('sys/health')).body.version.split('+coffer.')[1], expectedVersion);
    assert.deepEqual((await read('kv/before')).body.data, { value: 'kept' });
    assert.equal((await read('kv/upgrade-0')).status, 403);
  }
}

export async function rolling(t, release) {
  const format = await currentFormat();
  const cluster = await Cluster.start(await optionsFor(release));
  t.after(() => cluster.stop());
  const token = await fill(cluster);
  await assertServes(cluster, token, release.version + editionOf(release));
  const written = await underLoad(t, cluster, async (load) => {
    await rollingUpgrade(cluster, load);
    await formatReached(cluster, format);
  });
  await assertNoneLost(cluster, written);
  await assertServes(cluster, token, version + editionOf(release));
  await verifyStorage(cluster);
}

export async function withRollback(t, release) {
  const format = await currentFormat();
  const options = await optionsFor(release);
  const cluster = await Cluster.start({ ...options, settings: `${options.settings}hold_data_format = true\n` });
  t.after(() => cluster.stop());
  const token = await fill(cluster);
  const written = await underLoad(t, cluster, async (load) => {
    await rollingUpgrade(cluster, load);
    await rollingUpgrade(cluster, load, options.command);
    await assertServes(cluster, token, release.version + editionOf(release));
    await rollingUpgrade(cluster, load);
    await cluster.must('PUT', 'sys/upgrade/finalize');
    await formatReached(cluster, format);
  });
  await assertNoneLost(cluster, written);
  await assertServes(cluster, token, version + editionOf(release));
  await verifyStorage(cluster);
}

export async function automated(t, release) {
  const cluster = await Cluster.start(await optionsFor(release));
  t.after(() => cluster.stop());
  const token = await fill(cluster);
  await allHealthyVoters(cluster);
  const [oldNodes, newIds] = [[...cluster.nodes], ['new-1', 'new-2', 'new-3']];
  // At the commit of a release, this build has the same version.
  const storageLines = version === release.version ? '  autopilot_upgrade_version = "99.0.0"\n' : '';
  await underLoad(t, cluster, async (load) => {
    for (const id of newIds) await cluster.add(id, { command: serverCommand(), storageLines });
    const isDone = async () => {
      const { upgrade_info: upgrade, voters } = await autopilotState(cluster);
      assert.deepEqual([upgrade?.status, voters.toSorted()], ['await-server-removal', newIds]);
      return true;
    };
    await eventually('only the new nodes vote', isDone, undefined, 500);
    for (const node of oldNodes) {
      assert.equal(await node.process.end(), 0);
      await cluster.must('POST', 'sys/storage/raft/remove-peer', { server_id: node.id });
      await load.goesOn();
    }
  });
  cluster.nodes = cluster.nodes.slice(oldNodes.length);
  assert.deepEqual(Object.keys((await autopilotState(cluster)).servers).sort(), newIds);
  await assertServes(cluster, token, version + editionOf(release));
  await verifyStorage(cluster);
}

/** @param {'primary' | 'secondary'} role of the site that is upgraded */
export async function oneSite(t, release, role) {
  const sites = {};
  for (const name of ['primary', 'secondary']) {
    // Only a cluster can be restarted under load without failing a request.
    const nodes = isLong || (name === 'primary' && role === 'primary') ? 3 : 1;
    sites[name] = await Site.start({ ...(await optionsFor(release)), nodes });
    t.after(() => sites[name].stop());
    await allHealthyVoters(sites[name].cluster);
  }
  const { primary, secondary } = sites;
  const token = await fill(primary.cluster);
  await link(primary, secondary, 'b');
  await underLoad(t, primary.cluster, async (load) => {
    if (role === 'primary') await rollingUpgrade(primary.cluster, load);
    else for (const node of secondary.nodes) await secondary.cluster.upgrade(node);
    await caughtUp(primary, secondary);
  });
  for (const [from, to] of [
    [primary, secondary],
    [secondary, primary],
  ]) {
    const { data } = await from.must('GET', 'kv/upgrade-0');
    const { auth } = await from.must('POST', 'auth/token/create', { policies: ['reader'] });
    await caughtUp(from, to);
    await assertEqualCopy(to);
    await switchOver(from, to);
    for (const each of [token, auth.client_token])
      await assertServes(to.cluster, each, (to === sites[role] ? version : release.version) + editionOf(release));
    assert.deepEqual((await to.must('GET', 'kv/upgrade-0')).data, data);
  }
  await verifyStorage(sites[role].cluster);
}
