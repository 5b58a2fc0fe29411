/**
 * Kills, restarts, step-downs and partitions. One lasts at a time, so that the cluster keeps a quorum.
 *
 * @import {Site} from '../../harness/sites.mjs'
 * @import {World} from '../world/world.mjs'
 */
import { eventually } from '../../harness/program.mjs';
import { describeResponse } from '../client.mjs';
import { ensure } from '../violation.mjs';

/** @param {World} world @param {object[]} nodes */
export async function kill(world, nodes) {
  // The nodes of a real run cannot act once they are killed.
  if (!world.isReal) world.outside.dyingNodes++;
  await world.clock.withoutSkips(Promise.all(nodes.map((node) => node.process.end('SIGKILL'))));
  if (!world.isReal) world.outside.dyingNodes--;
}

/** Waits until all nodes are voters, and know the leader. @param {Site} site */
export async function untilWhole(site) {
  await eventually(`${site.name} has all its voters`, async () => {
    const { data } = await site.must('GET', 'sys/storage/raft/configuration');
    const states = await Promise.all(site.nodes.map((node) => site.must('GET', 'sys/leader', undefined, { node })));
    const voters = data.config.servers.filter(({ voter }) => voter);
    return voters.length === site.cluster.nodes.length && states.every((state) => state.leader_address);
  });
}

/** @param {Site} site */
export const sealTypeOf = (site) => (site.sealKey ? 'static' : 'shamir');

/** @param {Site} site @param {object} node */
export const sealStatus = (site, node) => site.must('GET', 'sys/seal-status', undefined, { node });

/** Starts a node that is down. It must have kept its site's seal and key. @param {Site} site @param {object} node */
export async function startNode(site, node, { migrate = false } = {}) {
  await site.cluster.launch(node);
  const where = `${node.id} of ${site.name}`;
  await eventually(`${where} is unsealed`, async () => {
    const status = await sealStatus(site, node);
    const hasOwnSeal = status.type === sealTypeOf(site) && !status.migration;
    ensure(migrate || hasOwnSeal, 'durable', 'seal', `${where} reports ${JSON.stringify(status)}`);
    if (!status.sealed || (site.sealKey && !migrate)) return !status.sealed;
    const response = await site.request('PUT', 'sys/unseal', { key: site.cluster.keys[0], migrate }, { node });
    ensure(response.status !== 400, 'durable', 'seal', `${where} rejects its key: ${describeResponse(response)}`);
    return response.body.sealed === false;
  });
}

/** Starts a site whose nodes are all down. @param {World} world @param {Site} site */
export async function startSite(world, site) {
  await world.clock.withoutSkips(Promise.all(site.cluster.nodes.map((node) => startNode(site, node))));
  await untilWhole(site);
}

/** @param {World} world @param {Site} site */
export async function restartSite(world, site) {
  await kill(world, site.nodes);
  await startSite(world, site);
}

const killing = (choose) => async (world) => {
  const { site } = world;
  await kill(world, [choose(site.nodes, await site.leader())]);
  return () => site.restart();
};

const isolating = (choose) => async (world) => {
  const { site, network } = world;
  network.isolate(choose(site.nodes, await site.leader()), site.cluster.nodes);
  return () => network.heal();
};

const theLeader = (_nodes, leader) => leader;
const aStandby = (nodes, leader) => nodes.find((node) => node !== leader);

const FAULTS = {
  'kill-leader': { start: killing(theLeader) },
  'kill-standby': { weight: 1, start: killing(aStandby) },
  'kill-all': {
    needsPeers: false,
    weight: 1,
    async start(world) {
      await kill(world, world.site.nodes);
      await world.clock.withoutSkips(world.site.restart());
    },
  },
  'step-down': {
    async start({ site }) {
      await site.request('PUT', 'sys/step-down', undefined, { node: await site.leader() });
    },
  },
  'isolate-leader': { isSimulatedOnly: true, start: isolating(theLeader) },
  'isolate-standby': { weight: 1, isSimulatedOnly: true, start: isolating(aStandby) },
};

export const NODE_FAULT_NAMES = Object.keys(FAULTS);

/** @type {Record<string, import('./index.mjs').Disturbance>} */
export const NODE_FAULTS = Object.fromEntries(
  Object.entries(FAULTS).map(([name, fault]) => [
    name,
    { needsPeers: true, ...fault, canInterrupt: true, excludes: NODE_FAULT_NAMES },
  ]),
);
