/** The steps of docs/operations/upgrades.md, under load. */
import assert from 'node:assert/strict';
import { Cluster } from '../harness/cluster.mjs';
import { Load } from '../harness/load.mjs';
import { eventually } from '../harness/program.mjs';
import { serverCommandOf } from './releases.mjs';

const settings = 'raw_storage_endpoint = true\n';

/** For `Cluster.start` and `Site.start`: the release with default timing. Raw storage shows the data format. */
export const optionsFor = async (release) => ({ command: await serverCommandOf(release), settings });

/**
 * Runs `steps` while clients that never retry use `kv/` on all nodes, and asserts that no request failed.
 * @returns {Promise<Map<string, string>>} the acknowledged writes
 */
export async function underLoad(t, cluster, steps) {
  const load = new Load(cluster, { name: 'upgrade', restMs: 150, keysPerClient: Infinity });
  try {
    await load.goesOn();
    await steps(load);
    do await load.goesOn();
    while (load.answered <= 100);
  } finally {
    await load.stop();
    t.diagnostic(`${load.answered} requests succeeded, ${load.failures.length} failed`);
    if (load.failures.length > 0) t.diagnostic(cluster.logs(4000));
  }
  load.assertNothingFailed();
  return load.written;
}

export const autopilotState = async (cluster) => (await cluster.must('GET', 'sys/storage/raft/autopilot/state')).data;

export const allHealthyVoters = (cluster) =>
  eventually('all nodes are healthy voters', async () => {
    const { healthy, voters } = await autopilotState(cluster);
    return healthy && voters.length === cluster.nodes.length;
  });

/** @param {Cluster} cluster @param {Map<string, string>} written the values by path */
export async function assertNoneLost(cluster, written) {
  const active = await cluster.active();
  for (const [path, value] of written)
    assert.deepEqual((await cluster.request(active, 'GET', path)).body.data, { value }, path);
}

/** The standbys first, and the active node last. @param {string[]} [command] by default that of this build */
export async function rollingUpgrade(cluster, load, command) {
  await allHealthyVoters(cluster);
  const active = await cluster.active();
  for (const node of [...cluster.nodes.filter((other) => other !== active), active]) {
    await cluster.upgrade(node, command);
    await cluster.ready();
    await allHealthyVoters(cluster);
    await load.goesOn();
  }
}

const formatOf = async (cluster) => (await cluster.must('GET', 'sys/raw/core/cluster/data-format')).data.value;

/** The data format of a cluster that this build initialises. */
export async function currentFormat() {
  const cluster = await Cluster.start({ nodes: 1, settings });
  try {
    return await formatOf(cluster);
  } finally {
    await cluster.stop();
  }
}

export const formatReached = (cluster, format) =>
  eventually(`data format ${format}`, async () => (await formatOf(cluster)) === format, undefined, 500);
