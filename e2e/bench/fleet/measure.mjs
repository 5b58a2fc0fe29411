// Load from wrk, and the figures of a run.
import { execFile } from 'node:child_process';
import { truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { quantile } from '../figures.mjs';
import { requestLines } from './workloads.mjs';

export const CONNECTIONS = 64;
const SCRIPT = fileURLToPath(new URL('requests.lua', import.meta.url));
const REQUESTS_OF_A_ROUND = 100_000;

const sum = (numbers) => numbers.reduce((total, each) => total + each, 0);

/** @returns {{child: import('node:child_process').ChildProcess, result: Promise<object>}} */
export function startWrk({ url, file, connections }, seconds, timeoutSeconds = 10) {
  const flags = ['-t1', `-c${connections}`, `-d${seconds}s`, '--timeout', `${timeoutSeconds}s`, '-s', SCRIPT];
  const running = promisify(execFile)('wrk', [...flags, url, '--', file]);
  return { child: running.child, result: running.then(({ stdout }) => JSON.parse(stdout.trim().split('\n').at(-1))) };
}

/**
 * One run against the active node or, with `spread`, against all nodes, which share the connections.
 *
 * @param {{cluster: import('./cluster.mjs').FleetCluster, pods: object[]}} server
 * @param {{workload: string, seconds: number, spread?: boolean}} load
 * @returns `microseconds` is the processor time of all nodes for a request, `busiest` the part of the busiest node
 */
export async function measure({ cluster, pods }, { workload, seconds, spread }) {
  await cluster.putActiveFirst();
  const nodes = spread ? cluster.nodes : [cluster.nodes[0]];
  const clients = nodes.map(({ id, url }, index) => {
    const file = join(cluster.folder, `${id}.tsv`);
    writeFileSync(file, requestLines(workload, pods, Math.ceil(REQUESTS_OF_A_ROUND / nodes.length)));
    return { url, file, connections: Math.floor((CONNECTIONS + index) / nodes.length) };
  });
  const before = cluster.processorSeconds();
  const runs = await Promise.all(clients.map((client) => startWrk(client, seconds).result));
  const requests = sum(runs.map((run) => run.requests));
  const ofNodes = cluster.processorSeconds().map((used, index) => ((used - before[index]) / requests) * 1e6);
  truncateSync(join(cluster.folder, 'audit.log'));
  return {
    rate: sum(runs.map((run) => (run.requests - run.failed) / run.seconds)),
    microseconds: sum(ofNodes),
    busiest: Math.max(...ofNodes),
    p99: Math.max(...runs.map((run) => run.p99)),
    failed: sum(runs.map((run) => run.failed)),
  };
}

/** Medians of each server, after a round for warming up. Servers take turns within a round. */
export async function compare(servers, { rounds, ...load }) {
  const runs = servers.map(() => []);
  for (let round = 0; round <= rounds; round++) {
    for (const [index, server] of servers.entries()) {
      const run = await measure(server, load);
      if (round > 0) runs[index].push(run);
    }
  }
  return runs.map((own) => {
    const all = (key) => own.map((run) => run[key]);
    const medians = ['rate', 'microseconds', 'busiest', 'p99'].map((key) => [key, quantile(all(key), 0.5)]);
    return { ...Object.fromEntries(medians), failed: sum(all('failed')) };
  });
}
