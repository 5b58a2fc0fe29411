/** Load that keeps its connections between rounds: 64 TLS handshakes would cost more than a short round's requests. */
import { readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { CONNECTIONS, startWrk } from '../fleet/measure.mjs';
import { requestLines } from '../fleet/workloads.mjs';
import { threadsMs } from '../threads.mjs';

/** @typedef {{requests: number, microseconds: number, mainThread: number}} Round CPU times are for one request */

const PREPARED_REQUESTS = 50_000;
/** For `wrk`, which is interrupted before. */
const ENDLESS_SECONDS = 86_400;
/** The requests in flight are done when no audit entry comes for so long. */
const SETTLE_MS = 60;

/** @param {Buffer} bytes @returns {number} */
function countLines(bytes) {
  let lines = 0;
  for (let at = bytes.indexOf(10); at !== -1; at = bytes.indexOf(10, at + 1)) lines++;
  return lines;
}

export class PausedLoad {
  #cluster;
  #wrk;
  #counted = 0;

  /** @param {{cluster: import('../fleet/cluster.mjs').FleetCluster, pods: object[]}} server @param {string} workload */
  constructor({ cluster, pods }, workload) {
    const file = join(cluster.folder, 'requests.tsv');
    writeFileSync(file, requestLines(workload, pods, PREPARED_REQUESTS));
    this.#cluster = cluster;
    this.#wrk = startWrk({ url: cluster.nodes[0].url, file, connections: CONNECTIONS }, ENDLESS_SECONDS, 60);
    this.#wrk.child.kill('SIGSTOP');
    const kill = () => this.#wrk.child.kill('SIGKILL');
    process.on('exit', kill);
    this.#wrk.child.on('exit', () => process.off('exit', kill));
  }

  /** @returns {number[]} so far: of all nodes, and of the leader's main thread */
  #cpuMs() {
    const { nodes } = this.#cluster;
    const { pid } = nodes[0].process;
    return [nodes.reduce((sum, node) => sum + node.process.processorMs, 0), threadsMs(pid).get(String(pid))];
  }

  /** @param {number} ms @returns {Promise<Round>} */
  async round(ms) {
    const log = join(this.#cluster.folder, 'audit.log');
    truncateSync(log);
    const before = this.#cpuMs();
    this.#wrk.child.kill('SIGCONT');
    await sleep(ms);
    this.#wrk.child.kill('SIGSTOP');
    for (let size = -1; size !== (size = statSync(log).size);) await sleep(SETTLE_MS);
    // wrk counts only at its end. Each request has two audit entries.
    const requests = countLines(readFileSync(log)) / 2;
    this.#counted += requests;
    const [microseconds, mainThread] = this.#cpuMs().map((used, at) => ((used - before[at]) * 1000) / requests);
    return { requests, microseconds, mainThread };
  }

  /** Rejects if the rounds measured something else than successful requests to the leader. */
  async end() {
    const { child, result } = this.#wrk;
    child.kill('SIGCONT');
    // wrk ends only if its main thread gets the signal.
    const interrupts = setInterval(() => child.kill('SIGINT'), 50);
    const { requests, failed } = await result.finally(() => clearInterval(interrupts));
    if (failed > 0 || requests === 0) throw new Error(`${failed} of ${requests} requests failed`);
    if (this.#counted > requests + CONNECTIONS)
      throw new Error(`the audit log shows ${this.#counted} requests, but wrk has only ${requests} responses`);
    if (!(await this.#cluster.send('GET', 'sys/leader')).is_self) throw new Error('another node has become the leader');
  }
}
