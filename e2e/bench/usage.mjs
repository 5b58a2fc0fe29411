#!/usr/bin/env node
/**
 * `node e2e/bench/usage.mjs [ROUNDS]`: what the usage tallies cost, on one Raft node in this process, without an audit device.
 * Needs `wrk`.
 *
 * - **Reports.** Three applications read 9,000 of 10,000 secrets. Their stored rows are then extended to each of 90 days.
 * - **Reads.** Rounds with and without the recorder take turns. The figure is this process's CPU time for a read, since
 *   throughput depends on what else the machine runs. The cost of storing the counts, every five minutes, is given apart.
 */
import assert from 'node:assert/strict';
import { Cluster, must } from '../harness/cluster.mjs';
import { load, needWrk, requestText } from './wrk.mjs';

const [SECRETS, READ_SECRETS, APPLICATIONS, DAYS] = [10_000, 9000, 3, 90];
const DAY_MS = 86_400_000;
const POLICY = 'path "kv/data/*" { capabilities = ["read", "delete"] }';
const rounds = Number(process.argv[2] ?? 30);
assert.ok(Number.isInteger(rounds) && rounds > 0, 'expected a number of rounds');
needWrk();

const range = (length) => Array.from({ length }, (_, index) => index);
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

async function measureReads(services, port, token) {
  const requests = range(100).map((index) => requestText('GET', pathOf(index), { token }));
  const { usage } = services;
  const { recorder } = usage;
  const idle = { authorized: () => undefined, served: () => undefined };
  async function microsecondsWith(chosen) {
    usage.recorder = chosen;
    const { result, cpuMs } = await timed(() => load({ port, requests, seconds: 1 }));
    assert.equal(result.failed, 0);
    return (cpuMs * 1000) / result.count;
  }
  for (const warmUp of [recorder, idle, recorder, idle]) await microsecondsWith(warmUp);
  const pairs = [];
  for (const round of range(rounds)) {
    const pair = new Map();
    for (const chosen of round % 2 === 0 ? [recorder, idle] : [idle, recorder])
      pair.set(chosen, await microsecondsWith(chosen));
    pairs.push({ without: pair.get(idle), percent: (pair.get(recorder) / pair.get(idle) - 1) * 100 });
  }
  usage.recorder = recorder;
  const percents = pairs.map(({ percent }) => percent).sort((one, other) => one - other);
  const [low, high] = [0.25, 0.75].map((share) => percents[Math.floor(rounds * share)].toFixed(1));
  console.log(`a read: ${median(pairs.map(({ without }) => without)).toFixed(1)} µs of CPU without tallies`);
  console.log(
    `with them: ${median(percents).toFixed(1)} % more (median of ${rounds} pairs; quartiles ${low} and ${high})`,
  );
  console.log(`storing those 100 secrets' counts: ${(await timed(() => flush(services))).cpuMs.toFixed(0)} ms of CPU`);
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
  console.log(`tallies of ${DAYS} days: ${((await backdate(services)) / 1e6).toFixed(1)} MB`);
  await measureReports(send);
  await measureReads(services, Number(new URL(url).port), tokens[0]);
} finally {
  await cluster.stop();
}
