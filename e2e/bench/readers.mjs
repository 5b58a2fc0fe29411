/**
 * What requests cost the main thread and the reader threads, side by side in one run, so that the machine's other work falls on each
 * alike: `node e2e/bench/readers.mjs [--threads=0,1,2] [--rounds=5] [--seconds=2] [--connections=32]
 * [--kinds='KV 2 read,KV 2 write'] [--audited]`
 *
 * `--audited` puts a node with a file audit device beside each one: the two rates tell what the device costs.
 */
import { readFileSync } from 'node:fs';
import { loadavg } from 'node:os';
import { parseArgs } from 'node:util';
import { Cluster } from '../cluster.mjs';
import { KINDS, prepare } from './kinds.mjs';
import { threadsMs } from './threads.mjs';
import { load, needWrk } from './wrk.mjs';

const { values } = parseArgs({
  options: {
    threads: { type: 'string', default: '0,1,2' },
    rounds: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '2' },
    connections: { type: 'string', default: '32' },
    kinds: { type: 'string', default: 'KV 2 read,KV 2 write' },
    audited: { type: 'boolean', default: false },
  },
});
const MEASURED = values.kinds.split(',');
const PARTS = ['main', 'readers', 'others'];

/** Threads of V8 and LevelDB work for the main thread as well as for readers. */
function partOf(pid, id) {
  if (id === String(pid)) return 'main';
  try {
    return readFileSync(`/proc/${pid}/task/${id}/comm`, 'utf8').trim() === 'reader' ? 'readers' : 'others';
  } catch (error) {
    // it has ended
    if (error.code !== 'ENOENT' && error.code !== 'ESRCH') throw error;
    return 'others';
  }
}

async function measure({ pid, port, place }, kind) {
  const before = threadsMs(pid);
  const job = { port, requests: KINDS[kind](place), seconds: Number(values.seconds) };
  const { count, failed, perSecond, p50Ms, p99Ms } = await load({ ...job, connections: Number(values.connections) });
  if (failed > 0) throw new Error(`${failed} of ${count} requests failed`);
  const spent = { main: 0, readers: 0, others: 0 };
  for (const [id, ms] of threadsMs(pid)) spent[partOf(pid, id)] += ((ms - (before.get(id) ?? 0)) * 1000) / count;
  return { ...spent, all: spent.main + spent.readers + spent.others, perSecond, p50Ms, p99Ms };
}

const median = (list) => list.toSorted((a, b) => a - b)[list.length >> 1];
const busyBefore = loadavg()[0];
needWrk();
const subjects = [];
try {
  const audits = values.audited ? [false, true] : [false];
  for (const [threads, isAudited] of values.threads.split(',').flatMap((count) => audits.map((is) => [count, is]))) {
    const cluster = await Cluster.start({ nodes: 1, multiplier: 1, settings: `reader_threads = ${threads}\n` });
    const [node] = cluster.nodes;
    const name = isAudited ? `${threads}, audited` : threads;
    const subject = { name, cluster, pid: node.process.pid, port: node.apiPort, figures: {} };
    subjects.push(subject);
    subject.place = await prepare(cluster);
    if (isAudited) {
      const body = { type: 'file', options: { file_path: `${cluster.folder}/audit.log` } };
      const { status } = await cluster.request(node, 'PUT', 'sys/audit/file', { body });
      if (status !== 204) throw new Error(`sys/audit answered ${status}`);
    }
  }
  for (let round = -1; round < Number(values.rounds); round++)
    for (const kind of MEASURED)
      for (const subject of subjects) {
        const figures = await measure(subject, kind);
        // the first one is for compilers
        if (round >= 0) (subject.figures[kind] ??= []).push(figures);
      }
  console.log(
    `${values.connections} connections, medians of ${values.rounds} rounds; load average before it ${busyBefore.toFixed(1)}\n`,
  );
  console.log(
    '| requests | reader threads | a second | p50, ms | p99, ms | µs in all | main thread | readers | others |',
  );
  console.log(`| --- |${' ---: |'.repeat(8)}`);
  for (const kind of MEASURED)
    for (const { name: subject, figures } of subjects) {
      const of = (name) => median(figures[kind].map((each) => each[name]));
      const cells = [of('perSecond').toFixed(0), of('p50Ms').toFixed(2), of('p99Ms').toFixed(1), of('all').toFixed(1)];
      console.log(`| ${[kind, subject, ...cells, ...PARTS.map((part) => of(part).toFixed(1))].join(' | ')} |`);
    }
} finally {
  for (const { cluster } of subjects) await cluster.stop();
}
