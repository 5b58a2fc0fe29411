/**
 * Counts the elections that a slow leader causes with default settings, in this build and in the latest release:
 * `node e2e/bench/slow-leader.mjs [TRIALS]`. Needs `strace`.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { Cluster } from '../harness/cluster.mjs';
import { pause } from '../harness/program.mjs';
import { latestRelease, serverCommandOf } from '../releases/releases.mjs';

const TRIALS = Number(process.argv[2] ?? 5);
const DELAY_MS = 800;

const write = (cluster, node) => cluster.request(node, 'PUT', 'kv/slow', { body: { time: String(Date.now()) } });

const DELAYS = {
  async pause(_cluster, leader) {
    process.kill(leader.process.pid, 'SIGSTOP');
    await pause(DELAY_MS);
    process.kill(leader.process.pid, 'SIGCONT');
  },
  async fsync(cluster, leader) {
    const inject = ['-e', 'trace=fdatasync', '-e', `inject=fdatasync:delay_enter=${DELAY_MS * 1000}`];
    const tracer = spawn('strace', ['-f', '-o', '/dev/null', ...inject, '-p', String(leader.process.pid)]);
    const [message] = await once(tracer.stderr, 'data');
    if (!String(message).includes('attached')) throw new Error(String(message));
    for (let count = 0; count < 2; count++) await write(cluster, leader);
    tracer.kill();
    await once(tracer, 'exit');
  },
};

const electionsOf = ({ nodes }) => nodes.flatMap((node) => node.process.log.match(/this node is active/g) ?? []).length;

for (const [build, command] of [['this build'], [latestRelease.id, await serverCommandOf(latestRelease)]]) {
  const cluster = await Cluster.start({ command });
  try {
    await cluster.mountKv();
    for (const [name, delay] of Object.entries(DELAYS)) {
      let deposed = 0;
      for (let trial = 0; trial < TRIALS; trial++) {
        const before = electionsOf(cluster);
        await delay(cluster, await cluster.active());
        await pause(1000);
        await cluster.ready();
        if (electionsOf(cluster) > before) deposed++;
      }
      console.log(`${build}, ${name} of ${DELAY_MS} ms: an election in ${deposed} of ${TRIALS} trials`);
    }
  } finally {
    await cluster.stop();
  }
}
