/** The members of a cluster under test, and what they hold. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { ServerProcess } from './cluster.mjs';
import { eventually } from './program.mjs';
import { served } from './writers.mjs';

export const voters = async (cluster, node) => {
  const { status, body } = await served(cluster, node, 'GET', 'sys/storage/raft/configuration');
  assert.equal(status, 200, JSON.stringify(body));
  return new Map(body.data.config.servers.map((server) => [server.node_id, server.voter]));
};

/** Waits until the list of members has all nodes where they are now; returns the list. */
export const atNewAddresses = (cluster) =>
  eventually('the new addresses are known', async () => {
    const { body } = await cluster.request(cluster.nodes[0], 'GET', 'sys/storage/raft/configuration');
    const { servers } = body.data.config;
    const known = servers.map(({ address }) => address);
    return cluster.nodes.every(({ clusterPort }) => known.includes(`127.0.0.1:${clusterPort}`)) && servers;
  });

export const written = async (cluster, node, path) => {
  const { status } = await served(cluster, node, 'PUT', `kv/${path}`, { body: { path } });
  return status === 204;
};

export const refusesToStart = async (cluster, node, why) => {
  const server = new ServerProcess(
    [...cluster.command, `-config=${node.configFile}`],
    join(cluster.folder, 'refused.log'),
  );
  await eventually(`${node.id} ends`, () => Promise.resolve(!server.alive));
  assert.match(server.log, why);
};

export const read = async (cluster, node, path) =>
  (await served(cluster, node, 'GET', `kv/${path}`)).body?.data?.path === path;

/** Waits until each node has a vote. */
export const allVote = (cluster) =>
  eventually('all nodes vote', async () => {
    const votes = await voters(cluster, await cluster.active());
    return cluster.nodes.every(({ id }) => votes.get(id));
  });
