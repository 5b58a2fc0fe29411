#!/usr/bin/env node
/**
 * `node e2e/bench/usage.mjs`: how long usage reports take, on one Raft node in this process. Three applications
 * read 9,000 of 10,000 secrets, and their stored rows are then extended to each of 90 days. cost/tallies.mjs measures
 * the counting.
 */
import assert from 'node:assert/strict';
import { putManifest, readManifest, segmentKey } from '../../libs/features/usage/dist/manifest.js';
import { SegmentWriter, rowsOfSegment } from '../../libs/features/usage/dist/segment.js';
import { Cluster, must } from '../harness/cluster.mjs';

const [SECRETS, READ_SECRETS, APPLICATIONS, DAYS] = [10_000, 9000, 3, 90];
const DAY_MS = 86_400_000;
const POLICY = 'path "kv/data/*" { capabilities = ["read", "delete"] }';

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
  let bytes = 0;
  for (const tally of ['grants', 'readers', 'secrets']) {
    const ref = { namespaceId: 'root', tally };
    const manifest = await readManifest(barrier, ref);
    const writer = new SegmentWriter();
    const segments = [];
    async function store(run) {
      const value = writer.take();
      const segment = [`${run}90`, segments.length, value.length];
      segments.push(segment);
      bytes += value.length;
      await transactor.run((tx) => tx.put(segmentKey(ref, segment), value));
    }
    for (const segment of manifest.segments) {
      for (const row of rowsOfSegment(await barrier.get(segmentKey(ref, segment)))) {
        writer.add(row.context.includes('"create"') ? row : { ...row, firstMs: sinceMs, runs });
        if (writer.isFull) await store(segment[0]);
      }
      await store(segment[0]);
    }
    await transactor.run((tx) => putManifest(tx, ref, { ...manifest, segments }));
  }
  const ledger = JSON.parse(Buffer.from(await barrier.get('sys/usage/ledger')).toString());
  await transactor.run((tx) => tx.put('sys/usage/ledger', Buffer.from(JSON.stringify({ ...ledger, sinceMs }))));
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

const cluster = await Cluster.start({ nodes: 1, runtime: () => ({}) });
try {
  const { url, process: server } = await cluster.active();
  const send = (method, path, body, token = cluster.token) => must({ url, token }, method, path, body);
  const services = (await server.node).services();
  await send('POST', 'sys/mounts/kv', { type: 'kv-v2' });
  await forEach(range(SECRETS), (index) => send('POST', pathOf(index), { data: { password: 'p' } }));
  for (const name of range(APPLICATIONS).map((index) => `app-${index}`)) {
    await send('POST', `sys/policies/acl/${name}`, { policy: POLICY });
    const { auth } = await send('POST', 'auth/token/create', { policies: [name], display_name: name });
    await forEach(range(READ_SECRETS), (index) => send('GET', pathOf(index), undefined, auth.client_token));
    await flush(services);
  }
  console.log(`tallies of ${DAYS} days: ${((await backdate(services)) / 1e6).toFixed(1)} MB`);
  await measureReports(send);
} finally {
  await cluster.stop();
}
