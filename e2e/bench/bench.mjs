#!/usr/bin/env node
/**
 * `npm run bench`: what requests to this program cost on this machine, and how many it serves, one node and three. With PEER_BIN
 * also another server of the same API and flags. Load comes from wrk. Subjects take turns within each round, so that a slow moment
 * of the machine hits all of them. Prints tables in Markdown; judges nothing.
 *
 *   PEER_BIN=/path/to/program   measured the same way, with ratios
 *   BENCH_SECONDS=3             how long each measurement takes
 *   BENCH_ROUNDS=3              how often each is repeated; the median counts
 *   BENCH_WARM_UP=2             seconds of the same load before each measurement: servers run for longer than compilers need
 *   BENCH_ONLY='KV 2 read,…'    some kinds of requests only (`kinds.mjs`), and neither starts nor failing over; `revocations` (`revocations.mjs`);
 *                               `TLS`, `mixed`, `audit`: the usual kinds among these by TLS, beside writes, with a file audit device
 *   BENCH_NODES=1               no cluster of three
 *   BENCH_USERS=10000           so many are revoked
 */
import { execFileSync } from 'node:child_process';
import { cpus, loadavg } from 'node:os';
import { TestAuthority } from '../../libs/testing/dist/databases/index.js';
import { Cluster, startDevServer } from '../cluster.mjs';
import { coffer, pause, root, serverCommand } from '../program.mjs';
import { tlsListeners } from '../tls-listeners.mjs';
import { failOver } from './fail-over.mjs';
import { IDLE_MS } from './figures.mjs';
import { KINDS, prepare } from './kinds.mjs';
import { USERS, revokeMany } from './revocations.mjs';
import { startServices } from './services.mjs';
import { undisturbed, watchStolen } from './stolen.mjs';
import { coresTable, figuresTable, requestsTable } from './tables.mjs';
import { threadsMs } from './threads.mjs';
import { CONNECTIONS, load, needWrk } from './wrk.mjs';

const SECONDS = Number(process.env.BENCH_SECONDS ?? 3);
const ROUNDS = Number(process.env.BENCH_ROUNDS ?? 3);
const WARM_UP = Number(process.env.BENCH_WARM_UP ?? 2);
const ONLY = process.env.BENCH_ONLY?.split(',');
const HAS_THREE = process.env.BENCH_NODES !== '1';
const PEER = process.env.PEER_BIN;

/** These are measured by TLS, and with an audit device, too. */
const USUAL = ['KV 2 read', 'KV 2 write', 'lookup-self'];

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
async function measure({ cluster, node, tls = false }, requests) {
  const job = { port: tls ? node.tlsPort : node.apiPort, tls, requests };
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
  const mainMs = cluster.nodes.map(
    ({ process: { pid } }, index) => after[index].get(`${pid}`) - before[index].get(`${pid}`),
  );
  const usOf = (milliseconds) => (milliseconds * 1000) / figures.count;
  return {
    ...figures,
    processorUs: usOf(spentMs.reduce((sum, each) => sum + each, 0)),
    busiestUs: usOf(Math.max(...spentMs)),
    mainUs: usOf(Math.max(...mainMs)),
  };
}

/**
 * Measures kinds of requests in rounds.
 *
 * @param {string} where for the names of the rows
 * @param {Record<string, {cluster, place, node, tls?: boolean}>} targets for each subject
 * @returns {Promise<{name: string, values: Record<string, {perSecond, processorUs, busiestUs, mainUs, p50Ms, p99Ms}>}[]>}
 */
async function measureAll(where, targets, kinds) {
  const rows = [];
  for (const kind of kinds) {
    const name = `${where}: ${kind}`;
    const found = Object.fromEntries(SUBJECTS.map((subject) => [subject.name, []]));
    for (let round = 0; round < ROUNDS; round++)
      for (const subject of SUBJECTS) {
        const target = targets[subject.name];
        const figures = await measure(target, KINDS[kind](target.place));
        if (figures.failed > 0) console.error(`${name}, ${subject.name}: ${figures.failed} of ${figures.count} failed`);
        found[subject.name].push(figures);
      }
    const medianOf = (all) =>
      Object.fromEntries(
        ['perSecond', 'processorUs', 'busiestUs', 'mainUs', 'p50Ms', 'p99Ms'].map((figure) => [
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
  const authority = await TestAuthority.create();
  try {
    for (const { name, command } of SUBJECTS) {
      const tls = await tlsListeners(authority, nodes);
      // OpenBao enables no audit device by its API without it.
      const settings = (node) => `${tls.settings(node)}unsafe_allow_api_audit_creation = true\n`;
      const cluster = await Cluster.start({ multiplier: 1, nodes, command, settings });
      targets[name] = { cluster };
      for (const node of cluster.nodes) node.tlsPort = tls.portOf(node);
      targets[name].place = await prepare(cluster, services);
      targets[name].node = await cluster.active();
    }
    await pause(IDLE_MS);
    return await work(targets);
  } finally {
    for (const { cluster } of Object.values(targets)) await cluster.stop();
    authority.remove();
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

/** The p99 of reads by 16 connections, alone and while 16 others write. */
async function mixed(targets) {
  const found = await ofEach(async ({ name }) => {
    const { node, place } = targets[name];
    const half = (kind) =>
      load({ port: node.apiPort, requests: KINDS[kind](place), seconds: SECONDS, connections: CONNECTIONS / 2 });
    const rounds = [];
    for (let round = 0; round < ROUNDS; round++) {
      const alone = await half('KV 2 read');
      const [beside] = await Promise.all([half('KV 2 read'), half('KV 2 write')]);
      rounds.push([alone.p99Ms, beside.p99Ms]);
    }
    return rounds;
  });
  const row = (name, column) => ({
    name,
    values: Object.fromEntries(
      Object.entries(found).map(([who, all]) => [who, median(all.map((each) => each[column]))]),
    ),
  });
  return [row('p99 of KV 2 reads by 16 connections, ms', 0), row('… while 16 others write, ms', 1)];
}

/** The devices stay: this comes last. */
async function audited(targets, kinds) {
  for (const { cluster, node } of Object.values(targets)) {
    const body = { type: 'file', options: { file_path: `${cluster.folder}/audit.log` } };
    const { status } = await cluster.request(node, 'PUT', 'sys/audit/file', { body });
    if (status !== 204) throw new Error(`sys/audit answered ${status}`);
  }
  return measureAll('one node, audited', targets, kinds);
}

async function withThree(kinds, services, requests, figures) {
  await withClusters(3, services, async (targets) => {
    requests.push(...(await measureAll('three, active node', targets, kinds)));
    const atStandby = {};
    for (const [name, target] of Object.entries(targets))
      atStandby[name] = { ...target, node: (await target.cluster.standbys())[0] };
    const kv2 = kinds.filter((kind) => kind.startsWith('KV 2'));
    requests.push(...(await measureAll('three, standby', atStandby, kv2)));
    if (ONLY) return;
    const gaps = await ofEach(({ name }) => failOver(targets[name].cluster, targets[name].place.token));
    const pick = (figure) => Object.fromEntries(Object.entries(gaps).map(([name, found]) => [name, found[figure]]));
    figures.push({ name: 'active node killed (-9): no write acknowledged for, ms', values: pick('gapMs') });
    figures.push({ name: 'active node killed (-9): acknowledged writes lost', values: pick('lost') });
  });
}

async function main(services) {
  const kinds = Object.keys(KINDS).filter(isWanted);
  const usual = USUAL.filter(isWanted);
  const [busyBefore, stolenSince] = [loadavg()[0], watchStolen()];
  const beginMs = performance.now();
  const figures = ONLY ? [] : await starts();
  const requests = [];
  await withClusters(1, services, async (targets) => {
    const memory = (name) =>
      ofEach((subject) => targets[subject.name].node.process.residentMiB).then((values) => ({ name, values }));
    figures.push(await memory('one node, memory at rest, MiB'));
    requests.push(...(await measureAll('one node', targets, kinds)));
    figures.push(await memory('one node, memory after all of this load, MiB'));
    const byTls = await ofEach(({ name }) => ({ ...targets[name], tls: true }));
    if (isWanted('TLS')) requests.push(...(await measureAll('one node, TLS', byTls, usual)));
    if (isWanted('mixed')) figures.push(...(await mixed(targets)));
    if (isWanted('revocations')) figures.push(...(await revocations(targets, services)));
    if (isWanted('audit')) requests.push(...(await audited(targets, usual)));
  });
  if (HAS_THREE) await withThree(kinds, services, requests, figures);
  const commit = execFileSync('git', ['describe', '--always', '--dirty'], { cwd: root, encoding: 'utf8' }).trim();
  const minutes = ((performance.now() - beginMs) / 60_000).toFixed(0);
  console.log(
    `\n${new Date().toISOString().slice(0, 10)}, commit ${commit}, ${cpus().length} cores; load average before it ${busyBefore.toFixed(1)}; ` +
      `the host took ${(stolenSince() * 100).toFixed(0)} % of the processors. ` +
      `${CONNECTIONS} connections, medians of ${ROUNDS} rounds of ${SECONDS} s after ${WARM_UP} s of the same load; ${minutes} minutes in all.\n`,
  );
  console.log(requestsTable(requests, Boolean(PEER)));
  const ofOne = requests.filter(({ name }) => name.startsWith('one node'));
  console.log(`\nComputed, for more cores:\n\n${coresTable(ofOne, Boolean(PEER))}`);
  if (figures.length > 0) console.log(`\n${figuresTable(figures, Boolean(PEER))}`);
}

needWrk();
const services = await startServices();
try {
  await main(services);
} finally {
  await services.stop();
}
