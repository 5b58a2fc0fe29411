#!/usr/bin/env node
/**
 * `node e2e/bench/usage.mjs reports|reads`: what the usage tallies cost, on one Raft node in this process, without an audit device.
 * Needs `wrk`.
 *
 * - **Reports.** Three applications read 9,000 of 10,000 secrets. Their stored rows are then extended to each of 90 days.
 * - **Reads.** One application reads 100 secrets. The recorder is switched on and off every 256 reads, and the figure is
 *   this process's CPU time, so that other load on the machine affects both sides alike. `reports` prints the cost of storing.
 */
import assert from 'node:assert/strict';
import { Cluster, must } from '../harness/cluster.mjs';
import { load, needWrk, requestText } from './wrk.mjs';

const [, , mode] = process.argv;
assert.ok(['reports', 'reads'].includes(mode), 'expected reports or reads');
const [SECRETS, READ_SECRETS, APPLICATIONS] = mode === 'reports' ? [10_000, 9000, 3] : [100, 100, 1];
const [DAYS, SLICE_READS] = [90, 256];
const DAY_MS = 86_400_000;
const POLICY = 'path "kv/data/*" { capabilities = ["read", "delete"] }';
needWrk();

const range = (length) => Array.from({ length }, (_, index) => index);
const mean = (numbers) => numbers.reduce((sum, each) => sum + each, 0) / numbers.length;
const median = (numbers) => numbers.toSorted((one, other) => one - other)[Math.floor(numbers.length / 2)];
const pathOf = (index) => `kv/data/team-${index % 100}/secret-${index}`;

/** @returns the result of `work`, and the CPU time and wall time that it took */
async function timed(work) {
  const [begunMs, begun] = [performance.now(), process.cpuUsage()];
  const result = await work();
  const { user, system } = process.cpuUsage(begun);
  return { result, cpuMs: (user + system) / 1000, wallMs: performance.now() - begunMs };
}

async function forEach(items, work) {
  const queue = items.values();
  await Promise.all(
    range(32).map(async () => {
      for (const item of queue) await work(item);
    }),
  );
}

/** Has the node store its counts, as it does for a report of another node. */
async function flush({ barrier, transactor }) {
  const read = async (key) => JSON.parse(Buffer.from((await barrier.get(key)) ?? '0').toString());
  const round = (await read('sys/usage/round')) + 1;
  await transactor.run((tx) => tx.put('sys/usage/round', Buffer.from(String(round))));
  while ((await read('sys/usage/ledger')).sessions.some((session) => session.round < round))
    await new Promise((resolve) => setTimeout(resolve, 20));
}

/** Repeats today's reads on each earlier day. @returns the bytes of all tallies */
async function backdate({ barrier, transactor }) {
  const sinceMs = Date.now() - (DAYS + 1) * DAY_MS;
  const runs = [[Math.floor(Date.now() / DAY_MS) - DAYS, ...range(DAYS + 1).map(() => 288)]];
  const extended = (row) => (row.facts.operation === 'create' ? row : { ...row, firstMs: sinceMs, runs });
  let bytes = 0;
  for (const key of await barrier.keys({ from: 'sys/usage/', to: 'sys/usage/~' })) {
    const record = JSON.parse(Buffer.from(await barrier.get(key)).toString());
    if (record.rows) record.rows = record.rows.map(extended);
    if (record.sessions) record.sinceMs = sinceMs;
    const value = Buffer.from(JSON.stringify(record));
    bytes += value.length;
    await transactor.run((tx) => tx.put(key, value));
  }
  return bytes;
}

async function measureReports(send) {
  const reports = [
    [
      'unread-secrets',
      { limit: SECRETS },
      ({ secrets, days }) => [secrets.length, days],
      [SECRETS - READ_SECRETS, DAYS],
    ],
    [
      'secret-readers',
      { path: 'kv/team-0/secret-0' },
      ({ readers, days }) => [readers.length, days],
      [APPLICATIONS, DAYS],
    ],
    ['policy-usage/app-0', {}, ({ requests }) => requests, READ_SECRETS * 288 * (DAYS + 1)],
    ['unused-roles', {}, ({ days }) => days, DAYS],
  ];
  for (const [route, body, pick, expected] of reports) {
    const runs = [];
    while (runs.length < 5) runs.push(await timed(() => send('POST', `sys/internal/audit/${route}`, body)));
    const { data } = runs[0].result;
    assert.deepEqual([pick(data), data.gaps], [expected, []]);
    const [wall, cpu] = ['wallMs', 'cpuMs'].map((member) => median(runs.map((run) => run[member])).toFixed(0));
    console.log(`${route}: ${wall} ms, ${cpu} ms of CPU (median of 5; the first took ${runs[0].wallMs.toFixed(0)} ms)`);
  }
}

async function measureReads({ usage }, port, requests) {
  const { recorder } = usage;
  const slices = { with: [], without: [] };
  let [isCounting, reads, begun] = [true, 0, process.cpuUsage()];
  usage.recorder = {
    authorized(request) {
      if (++reads % SLICE_READS === 0) {
        const { user, system } = process.cpuUsage(begun);
        slices[isCounting ? 'with' : 'without'].push((user + system) / SLICE_READS);
        [isCounting, begun] = [!isCounting, process.cpuUsage()];
      }
      return isCounting ? recorder.authorized(request) : undefined;
    },
    served: (...args) => (isCounting ? recorder.served(...args) : undefined),
  };
  await load({ port, requests, seconds: 15 });
  [slices.with, slices.without] = [[], []];
  assert.equal((await load({ port, requests, seconds: 60 })).failed, 0);
  usage.recorder = recorder;
  for (const [name, average] of Object.entries({ mean, median })) {
    const [counted, plain] = [average(slices.with), average(slices.without)];
    const percent = ((counted / plain - 1) * 100).toFixed(1);
    console.log(
      `a read, ${name} of ${slices.with.length} slices: ${plain.toFixed(1)} µs of CPU, ${percent} % more with tallies`,
    );
  }
}

const cluster = await Cluster.start({ nodes: 1, runtime: () => ({}) });
try {
  const { url, process: server } = await cluster.active();
  const send = (method, path, body, token = cluster.token) => must({ url, token }, method, path, body);
  const services = (await server.node).services();
  await send('POST', 'sys/mounts/kv', { type: 'kv-v2' });
  await forEach(range(SECRETS), (index) => send('POST', pathOf(index), { data: { password: 'p' } }));
  const tokens = [];
  for (const name of range(APPLICATIONS).map((index) => `app-${index}`)) {
    await send('POST', `sys/policies/acl/${name}`, { policy: POLICY });
    const { auth } = await send('POST', 'auth/token/create', { policies: [name], display_name: name });
    tokens.push(auth.client_token);
    await forEach(range(READ_SECRETS), (index) => send('GET', pathOf(index), undefined, auth.client_token));
    await flush(services);
  }
  const paths = range(100).map(pathOf);
  if (mode === 'reads') {
    const requests = paths.map((path) => requestText('GET', path, { token: tokens[0] }));
    await measureReads(services, Number(new URL(url).port), requests);
  } else {
    console.log(`tallies of ${DAYS} days: ${((await backdate(services)) / 1e6).toFixed(1)} MB`);
    await measureReports(send);
    await forEach(paths, (path) => send('GET', path, undefined, tokens[0]));
    console.log(
      `storing the counts of 100 secrets: ${(await timed(() => flush(services))).cpuMs.toFixed(0)} ms of CPU`,
    );
  }
} finally {
  await cluster.stop();
}
