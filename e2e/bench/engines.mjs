#!/usr/bin/env node
/**
 * `npm run bench:engines`: what the fleet benchmark leaves out. Logins, transit, PKI and database credentials on one node, mass
 * revocation, start time and failover. Load comes from wrk. Subjects take turns within each round. Prints tables in Markdown.
 *
 *   PEER_BIN=/path/to/program   measured the same way, with ratios
 *   BENCH_SECONDS=3             how long each measurement takes
 *   BENCH_ROUNDS=3              how often each is repeated; the median counts
 *   BENCH_WARM_UP=2             seconds of the same load before each measurement: servers run for longer than compilers need
 *   BENCH_ONLY='jwt login,…'    some of `kinds.mjs`, `revocations`, `start` and `failover`
 *   BENCH_USERS=10000           so many are revoked
 */
import { execFileSync } from 'node:child_process';
import { cpus } from 'node:os';
import { Cluster, startDevServer } from '../harness/cluster.mjs';
import { coffer, serverCommand } from '../harness/program.mjs';
import { failOver } from './fail-over.mjs';
import { KINDS, prepare } from './kinds.mjs';
import { USERS, revokeMany } from './revocations.mjs';
import { startServices } from './services.mjs';
import { undisturbed } from './stolen.mjs';
import { figuresTable, requestsTable } from './tables.mjs';
import { threadsMs } from './threads.mjs';
import { CONNECTIONS, load, needWrk } from './wrk.mjs';

const SECONDS = Number(process.env.BENCH_SECONDS ?? 3);
const ROUNDS = Number(process.env.BENCH_ROUNDS ?? 3);
const WARM_UP = Number(process.env.BENCH_WARM_UP ?? 2);
const ONLY = process.env.BENCH_ONLY?.split(',');
const PEER = process.env.PEER_BIN;

const isWanted = (name) => ONLY?.includes(name) ?? true;

const SUBJECTS = [{ name: 'coffer', program: coffer, command: serverCommand() }];
if (PEER) SUBJECTS.push({ name: 'peer', program: PEER, command: [PEER, 'server'] });

const median = (values) => [...values].sort((a, b) => a - b)[Math.floor(values.length / 2)];

/** The same of each subject, one after the other. */
async function ofEach(measure) {
  const values = {};
  for (const subject of SUBJECTS) values[subject.name] = await measure(subject);
  return values;
}

/** One measurement of one kind of request, sent to one node. */
async function measure({ cluster, node }, requests) {
  const job = { port: node.apiPort, requests };
  if (WARM_UP > 0) await load({ ...job, seconds: WARM_UP });
  return undisturbed(() => measureOnce(cluster, job));
}

async function measureOnce(cluster, job) {
  const used = () => cluster.nodes.map(({ process }) => threadsMs(process.pid));
  const before = used();
  const figures = await load({ ...job, seconds: SECONDS });
  const after = used();
  const spentMs = after.flatMap((threads, index) =>
    [...threads].map(([id, spent]) => spent - (before[index].get(id) ?? 0)),
  );
  const usOf = (milliseconds) => (milliseconds * 1000) / figures.count;
  return {
    ...figures,
    processorUs: usOf(spentMs.reduce((sum, each) => sum + each, 0)),
    busiestUs: usOf(Math.max(...spentMs)),
  };
}

/**
 * Measures kinds of requests in rounds.
 *
 * @param {Record<string, {cluster, place, node}>} targets for each subject
 * @returns {Promise<{name: string, values: Record<string, {perSecond, processorUs, busiestUs, p50Ms, p99Ms}>}[]>}
 */
async function measureAll(targets, kinds) {
  const rows = [];
  for (const name of kinds) {
    const found = Object.fromEntries(SUBJECTS.map((subject) => [subject.name, []]));
    for (let round = 0; round < ROUNDS; round++)
      for (const subject of SUBJECTS) {
        const target = targets[subject.name];
        const figures = await measure(target, KINDS[name](target.place));
        if (figures.failed > 0) console.error(`${name}, ${subject.name}: ${figures.failed} of ${figures.count} failed`);
        found[subject.name].push(figures);
      }
    const medianOf = (all) =>
      Object.fromEntries(
        ['perSecond', 'processorUs', 'busiestUs', 'p50Ms', 'p99Ms'].map((figure) => [
          figure,
          median(all.map((each) => each[figure])),
        ]),
      );
    rows.push({ name, values: Object.fromEntries(Object.entries(found).map(([who, all]) => [who, medianOf(all)])) });
    console.error(`${name} is done`);
  }
  return rows;
}

async function starts() {
  const millisecondsOf = async (work) => {
    const times = [];
    for (let count = 0; count < 5; count++) {
      const beginMs = performance.now();
      const started = await work();
      times.push(performance.now() - beginMs);
      await started?.stop();
    }
    return median(times);
  };
  return [
    {
      name: 'command `version`, ms',
      values: await ofEach(({ program }) =>
        millisecondsOf(() => void execFileSync(program, ['version'], { stdio: 'ignore' })),
      ),
    },
    {
      name: 'development server, start to first answer, ms',
      values: await ofEach(({ command }) => millisecondsOf(() => startDevServer({ command }))),
    },
  ];
}

/** Starts a cluster of each subject, has them measured, and ends them. */
async function withClusters(nodes, services, work) {
  const targets = {};
  try {
    for (const { name, command } of SUBJECTS) {
      const cluster = await Cluster.start({ nodes, command });
      targets[name] = { cluster };
      targets[name].place = await prepare(cluster, services);
      targets[name].node = await cluster.active();
    }
    return await work(targets);
  } finally {
    for (const { cluster } of Object.values(targets)) await cluster.stop();
  }
}

/** One subject after the other: they share the database. */
async function revocations(targets, services) {
  const found = await ofEach(({ name }) => revokeMany(targets[name], services));
  const pick = (figure) => Object.fromEntries(Object.entries(found).map(([name, each]) => [name, each[figure]]));
  return [
    { name: `${USERS} users of PostgreSQL revoked, s`, values: pick('seconds') },
    { name: '… p99 of reads by others before, ms', values: pick('idleMs') },
    { name: '… p99 of reads by others meanwhile, ms', values: pick('meanwhileMs') },
  ];
}

async function failovers(targets) {
  const found = await ofEach(({ name }) => failOver(targets[name].cluster, targets[name].place.token));
  const pick = (figure) => Object.fromEntries(Object.entries(found).map(([name, each]) => [name, each[figure]]));
  return [
    { name: 'active node killed (-9): no write acknowledged for, ms', values: pick('gapMs') },
    { name: 'active node killed (-9): acknowledged writes lost', values: pick('lost') },
  ];
}

async function main(services) {
  const figures = isWanted('start') ? await starts() : [];
  const requests = await withClusters(1, services, async (targets) => {
    const rows = await measureAll(targets, Object.keys(KINDS).filter(isWanted));
    if (isWanted('revocations')) figures.push(...(await revocations(targets, services)));
    return rows;
  });
  if (isWanted('failover')) figures.push(...(await withClusters(3, undefined, failovers)));
  console.log(`\n${cpus().length} cores, ${CONNECTIONS} connections, medians of ${ROUNDS} rounds of ${SECONDS} s.`);
  if (requests.length > 0) console.log(`\n${requestsTable(requests, Boolean(PEER))}`);
  if (figures.length > 0) console.log(`\n${figuresTable(figures, Boolean(PEER))}`);
}

needWrk();
const services = await startServices();
try {
  await main(services);
} finally {
  await services.stop();
}
