// The clusters of a benchmark. They are removed when the benchmark exits.
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { freePorts, root } from '../../harness/program.mjs';
import { FleetCluster } from './cluster.mjs';
import { fill } from './workloads.mjs';

const folder = mkdtempSync(join(tmpdir(), 'fleet-'));
const clusters = [];
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));
process.on('exit', () => {
  for (const cluster of clusters) cluster.stop();
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
});

export function installedPeers() {
  const folders = [...process.env.PATH.split(delimiter), join(root, 'node_modules/.cache/vault/bin')];
  return ['vault', 'bao'].flatMap((name) => folders.map((each) => join(each, name)).find(existsSync) ?? []);
}

/** An empty cluster, without the audit device and the rate limit. @returns {Promise<FleetCluster>} */
export async function startCluster(program, { nodes, env, port }) {
  const index = clusters.length;
  const cluster = new FleetCluster(program, join(folder, String(index)), env);
  clusters.push(cluster);
  console.error(`starting ${cluster.version} on ${nodes} nodes`);
  await cluster.start(nodes, port ? port + index * 20 : await freePorts([...Array(nodes * 2).keys()]));
  return cluster;
}

/** A cluster with the data of `apps` applications. @returns {Promise<{cluster: FleetCluster, pods: object[]}>} */
export async function startServer(program, { apps, ...settings }) {
  const cluster = await startCluster(program, settings);
  const pods = await fill(cluster, apps);
  await cluster.harden();
  return { cluster, pods };
}
