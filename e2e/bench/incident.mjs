#!/usr/bin/env node
/**
 * `node e2e/bench/incident.mjs [MB…]`: `coffer incident report` over 100 and 1000 MB of audit log, on three nodes with default
 * settings. Real requests write the logs, a third on each node. The leaked token is older than all of them, and has a chain of
 * revoked orphans that only the log shows, so the report takes all its passes. Needs Linux, root and `wrk`.
 */
import assert from 'node:assert/strict';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster, must } from '../harness/cluster.mjs';
import { commandWithOwnLogs, logsOf, noMounts } from '../harness/own-logs.mjs';
import { eventually } from '../harness/program.mjs';
import { load, needWrk, requestText } from './wrk.mjs';

const ORPHANS = 20;
const READS_PER_LOGIN = 20;
const MEMORY_MB_MAX = 512;
const FILL_SECONDS_MAX = 3600;
const POLICY = `path "secret/*" { capabilities = ["read"] }
path "auth/token/create-orphan" { capabilities = ["update"] }`;

const sizesMb = process.argv.length > 2 ? process.argv.slice(2).map(Number) : [100, 1000];
assert.ok(
  sizesMb.every((size, at) => size > (sizesMb[at - 1] ?? 0)),
  'expected sizes in MB, in ascending order',
);
assert.ok(!noMounts, 'needs Linux and root');
needWrk();

const sum = (numbers) => numbers.reduce((total, each) => total + each, 0);
const logMbOf = (node) => statSync(join(logsOf(node), 'audit.log')).size / 1e6;
const peakMbOf = ({ process: { pid } }) =>
  (Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1]) * 1024) / 1e6;

/** @returns the leaked token, and the requests of other clients */
async function setUp(cluster) {
  const { url } = await cluster.active();
  const write = (path, body, token = cluster.token) => must({ url, token }, 'POST', path, body);
  await write('sys/audit/file', { type: 'file', options: { file_path: join(cluster.folder, 'logs/audit.log') } });
  await write('sys/mounts/secret', { type: 'kv-v2' });
  for (const name of ['app', 'stolen']) await write(`secret/data/${name}`, { data: { user: name, password: 'p' } });
  await write('sys/policies/acl/app', { policy: POLICY });
  await write('sys/auth/approle', { type: 'approle' });
  await write('auth/approle/role/app', { role_id: 'app', token_policies: 'app', token_type: 'batch' });
  const login = { role_id: 'app', secret_id: (await write('auth/approle/role/app/secret-id', {})).data.secret_id };
  const create = async (token) =>
    (await write('auth/token/create-orphan', { policies: ['app'] }, token)).auth.client_token;
  const chain = [await create()];
  while (chain.length <= ORPHANS) chain.push(await create(chain.at(-1)));
  await must({ url, token: chain.at(-1) }, 'GET', 'secret/data/stolen');
  for (const token of chain.slice(1).reverse()) await write('auth/token/revoke', { token });
  const read = requestText('GET', 'secret/data/app', { token: await create() });
  const requests = [...Array(READS_PER_LOGIN).fill(read), requestText('POST', 'auth/approle/login', { body: login })];
  return { leaked: chain[0], requests };
}

/** The active node comes last, since it also logs the logins that standbys forward. */
async function fill(cluster, requests, sizeMb) {
  for (const node of [...(await cluster.standbys()), await cluster.active()]) {
    const isFull = () => logMbOf(node) >= sizeMb / cluster.nodes.length;
    if (isFull()) continue;
    const until = eventually('the log is full', async () => isFull(), FILL_SECONDS_MAX * 1000, 50);
    await Promise.all([until, load({ port: node.apiPort, requests, seconds: FILL_SECONDS_MAX, until })]);
  }
}

async function measure(cluster, leaked) {
  const { nodes } = cluster;
  const term = async () => {
    const { leader, servers } = (await cluster.must('GET', 'sys/storage/raft/autopilot/state')).data;
    return servers[leader].last_term;
  };
  const cpuMs = () => sum(nodes.map((node) => node.process.processorMs));
  const [standby] = await cluster.standbys();
  // Resets the peak of resident memory.
  for (const node of nodes) writeFileSync(`/proc/${node.process.pid}/clear_refs`, '5');
  const before = { term: await term(), cpuMs: cpuMs(), ms: performance.now() };
  const { code, stdout, stderr } = await cluster.cli(standby, ['incident', 'report', '-format=json', leaked]);
  const figures = {
    logMb: Math.round(sum(nodes.map(logMbOf))),
    seconds: Math.round((performance.now() - before.ms) / 100) / 10,
    cpuSeconds: (cpuMs() - before.cpuMs) / 1000,
    peakMb: Math.round(Math.max(...nodes.map(peakMbOf))),
    leaderChanges: (await term()) - before.term,
  };
  console.log(JSON.stringify(figures));
  assert.equal(code, 0, stderr);
  const { complete, tokens, secrets } = JSON.parse(stdout);
  assert.deepEqual([complete, tokens.length, secrets.map(({ path }) => path)], [true, ORPHANS + 1, ['secret/stolen']]);
  assert.ok(figures.peakMb < MEMORY_MB_MAX, `a node needed ${MEMORY_MB_MAX} MB or more`);
  assert.equal(figures.leaderChanges, 0, 'the leader changed');
}

const cluster = await Cluster.start({ nodes: 3, command: commandWithOwnLogs() });
try {
  const { leaked, requests } = await setUp(cluster);
  for (const sizeMb of sizesMb) {
    await fill(cluster, requests, sizeMb);
    await measure(cluster, leaked);
  }
} finally {
  await cluster.stop();
}
