// `npm run bench:scaling`: reads and encryptions on 1, 3 and 5 nodes, each limited to a fifth of a core.
import { CpuLimits, whyNoCpuLimits } from '../../kubernetes/cpu-limits.mjs';
import { coffer } from '../../harness/program.mjs';
import { markdown } from '../tables.mjs';
import { needWrk } from '../wrk.mjs';
import { measure } from './measure.mjs';
import { installedPeers, startServer } from './servers.mjs';

const APPS = 10;
const WORKLOADS = ['read', 'encrypt'];
const SECONDS = 15;

needWrk();
if (whyNoCpuLimits()) throw new Error(`CPU limits cannot be enforced: ${whyNoCpuLimits()}`);

async function ratesOf(program, nodes) {
  const server = await startServer(program, { nodes, apps: APPS });
  const { cluster } = server;
  const limits = new CpuLimits();
  try {
    // Without the limit, under which the JIT compiler would need minutes.
    for (const workload of WORKLOADS) await measure(server, { workload, seconds: 3 + 2 * nodes, spread: true });
    for (const { process } of cluster.nodes) limits.apply(process.pid, '200m');
    const runs = [];
    for (const workload of WORKLOADS) runs.push(await measure(server, { workload, seconds: SECONDS, spread: true }));
    const failed = runs.reduce((sum, run) => sum + run.failed, 0);
    if (failed > 0) process.exitCode = 1;
    return [cluster.version, nodes, ...runs.map(({ rate }) => Math.round(rate)), failed];
  } finally {
    cluster.stop();
    await limits.remove();
  }
}

const rows = [];
for (const program of [coffer, ...installedPeers()])
  for (const nodes of [1, 3, 5]) rows.push(await ratesOf(program, nodes));
console.log(markdown(['server', 'nodes', 'reads a second', 'encryptions a second', 'failed'], rows));
