/** Fills the store of a node that is not running: in this process, without HTTP, and so in a fraction of the time. */
import { MountView } from '@coffer/core-records';
import { RequestsInFlight } from '@coffer/core-pipeline';
import { Secret, silentLog, systemClock, systemRandom } from '@coffer/kernel';
import { Metrics } from '@coffer/metrics';
import { CofferNode } from '@coffer/node';
import { eventually } from '../harness/program.mjs';
import { loneNode } from './lone-node.mjs';

const NO_PLUGINS = { info: () => undefined, engine: () => undefined, auditDevice: () => undefined, list: () => [] };

/**
 * Opens the store of the only member of a cluster, as `Cluster` has started it, and gives its services to `work`.
 *
 * @param {{id: string, url: string, folder: string, advertisedPort: number}} node
 * @param {string} share the one key share, in base64
 * @param {(services: import('@coffer/node').NodeServices) => Promise<void>} work
 */
export async function fillNode({ id, url, folder, advertisedPort }, share, work) {
  const raft = loneNode({
    path: folder,
    nodeId: id,
    apiAddress: url,
    clusterAddress: `https://127.0.0.1:${advertisedPort}`,
  });
  await raft.open();
  // The cluster is there: its only member leads.
  await raft.bootstrap('');
  const node = new CofferNode({
    backend: raft,
    ha: raft,
    plugins: NO_PLUGINS,
    clock: systemClock,
    random: systemRandom,
    log: silentLog,
    clusterName: undefined,
    systemTtl: { defaultSeconds: 86_400, maxSeconds: 86_400 },
    cacheBytesMax: 1 << 24,
    rawStorageEndpoint: false,
    auditLogFolders: [],
    sanitizedConfig: {},
    logLevels: { all: () => new Map(), set: () => false, reset: () => false },
    inFlight: new RequestsInFlight(),
    meter: new Metrics(systemClock),
  });
  try {
    await node.unseal(new Secret(Buffer.from(share, 'base64')), 'here', false);
    await eventually('the node leads', () => Promise.resolve(node.ha().role === 'active'));
    await node.asRoot(work);
  } finally {
    await node.close();
    await raft.close();
  }
}

const IN_BATCH = 250;

/**
 * Stops the only node of a cluster, and has `put` store `count` things in a mount. The node stays stopped.
 *
 * @param {import('../harness/cluster.mjs').Cluster} cluster
 * @param {(view: import('@coffer/sdk').StorageView, at: number) => unknown} put
 */
export async function fillMount(cluster, mount, count, put) {
  const [node] = cluster.nodes;
  const { uuid } = (await cluster.must('GET', `sys/mounts/${mount}`)).data;
  await node.process.end();
  let next = 0;
  await fillNode(node, cluster.keys[0], async ({ transactor }) => {
    const filler = async () => {
      while (next < count) {
        const [from, until] = [next, Math.min(count, (next += IN_BATCH))];
        await transactor.run(async (tx) => {
          const view = new MountView(tx, `logical/${uuid}/`);
          for (let at = from; at < until; at++) await put(view, at);
        });
      }
    };
    await Promise.all(Array.from({ length: 4 }, filler));
  });
}
