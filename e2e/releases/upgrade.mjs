/** The steps of docs/operations/upgrades.md, under load. */
import { Cluster } from '../harness/cluster.mjs';
import { Load } from '../harness/load.mjs';
import { eventually } from '../harness/program.mjs';
import { serverCommandOf } from './releases.mjs';

const settings = 'raw_storage_endpoint = true\n';

/** For `Cluster.start` and `Site.start`: the release with default timing. Raw storage shows the data format. */
export const optionsFor = async (release) => ({ command: await serverCommandOf(release), settings });

/** Runs `steps` while clients that never retry use `kv/` on all nodes, and asserts that no request failed. */
export async function underLoad(t, cluster, steps) {
  const load = new Load(cluster, { name: 'upgrade', restMs: 150 });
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
}

export const autopilotState = async (cluster) => (await cluster.must('GET', 'sys/storage/raft/autopilot/state')).data;

export const allHealthyVoters = (cluster) =>
  eventually('all nodes are healthy voters', async () => {
    const { healthy, voters } = await autopilotState(cluster);
    return healthy && voters.length === cluster.nodes.length;
  });

/** The standbys first, and the active node last. */
export async function rollingUpgrade(cluster, load) {
  await allHealthyVoters(cluster);
  const active = await cluster.active();
  for (const node of [...cluster.nodes.filter((other) => other !== active), active]) {
    await cluster.upgrade(node);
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
