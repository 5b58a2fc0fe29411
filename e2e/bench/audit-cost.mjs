/**
 * What a file audit device takes of the rate: `node e2e/bench/audit-cost.mjs [--rounds=15] [--seconds=1] [KIND…]`, with kinds of `kinds.mjs`.
 * One node serves with and without the device in turn, so that the machine's slow moments and the state of its compiler are the same for both.
 */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Cluster } from '../cluster.mjs';
import { KINDS, prepare } from './kinds.mjs';
import { undisturbed } from './stolen.mjs';
import { threadsMs } from './threads.mjs';
import { load, needWrk } from './wrk.mjs';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { rounds: { type: 'string', default: '15' }, seconds: { type: 'string', default: '1' } },
});
const kinds = positionals.length > 0 ? positionals : ['KV 2 read', 'KV 2 write'];
/** They do not count: the compiler has to see both ways. */
const FIRST_ROUNDS = 5;

const median = (list) => list.toSorted((a, b) => a - b)[list.length >> 1];

needWrk();
const cluster = await Cluster.start({ nodes: 1, multiplier: 1 });
try {
  const place = await prepare(cluster);
  const [node] = cluster.nodes;
  const processorMs = () => [...threadsMs(node.process.pid).values()].reduce((sum, each) => sum + each, 0);
  const device = async (method, body) => {
    const { status } = await cluster.request(node, method, 'sys/audit/file', { body });
    if (status !== 204) throw new Error(`${method} sys/audit/file: ${status}`);
  };
  const measure = async (requests) => {
    const before = processorMs();
    const { count, failed, perSecond } = await load({ port: node.apiPort, requests, seconds: Number(values.seconds) });
    if (failed > 0) throw new Error(`${failed} of ${count} requests failed`);
    return { perSecond, us: ((processorMs() - before) * 1000) / count };
  };
  console.log('| requests | a second | audited | µs | audited | rate lost |\n| --- | --: | --: | --: | --: | --: |');
  for (const kind of kinds) {
    const requests = KINDS[kind](place);
    const rounds = [];
    for (let round = -FIRST_ROUNDS; round < Number(values.rounds); round++) {
      const plain = await undisturbed(() => measure(requests));
      await device('PUT', { type: 'file', options: { file_path: join(cluster.folder, 'audit.log') } });
      const audited = await undisturbed(() => measure(requests));
      await device('DELETE');
      const lost = 100 * (1 - audited.perSecond / plain.perSecond);
      if (round >= 0) rounds.push([plain.perSecond, audited.perSecond, plain.us, audited.us, lost]);
    }
    const cells = rounds[0].map((_, column) => median(rounds.map((row) => row[column])).toFixed(0));
    console.log(`| ${kind} | ${cells.join(' | ')} % |`);
  }
} finally {
  await cluster.stop();
}
