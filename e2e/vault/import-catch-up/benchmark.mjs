/**
 * Time and peak memory of an import and of a catch-up, from a real Vault into one Coffer node on Raft.
 *
 *     node e2e/vault/import-catch-up/benchmark.mjs [COUNT...]
 *
 * COUNT is the number of KV version 2 secrets, and of tokens. Default: 10000 100000. Needs loopback only.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { call, must } from '../../harness/cluster.mjs';
import { coffer, eventually } from '../../harness/program.mjs';
import { skipWithout, vault } from '../programs.mjs';
import { importFrom, many, snapshot, startNode } from './servers.mjs';

const MEMORY_MIB_MAX = 1000;
/** Secrets that are changed, and tokens that are revoked, before the catch-up. */
const CHANGES = 100;

/** Peak resident memory and processor time so far; undefined once the process has ended. */
function usageOf(pid) {
  try {
    const peak = /VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'));
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1).split(' ');
    return peak ? { mib: Math.round(peak[1] / 1024), seconds: (Number(stat[11]) + Number(stat[12])) / 100 } : undefined;
  } catch (error) {
    if (['ENOENT', 'ESRCH'].includes(error.code)) return undefined;
    throw error;
  }
}

async function measure(label, source, target) {
  const file = await snapshot(source, 'vault.snap');
  const [startMs, serverBefore] = [performance.now(), usageOf(target.process.pid)];
  const running = importFrom(source, file, target, '-yes', '-hold');
  let command;
  const timer = setInterval(() => (command = usageOf(running.child.pid) ?? command), 20);
  const { status, output } = await running;
  clearInterval(timer);
  assert.equal(status, 0, output);
  const server = usageOf(target.process.pid);
  console.log(
    `${label}: ${((performance.now() - startMs) / 1000).toFixed(1)} s; ` +
      `command ${command.seconds.toFixed(1)} s CPU, ${command.mib} MiB; ` +
      `server ${(server.seconds - serverBefore.seconds).toFixed(1)} s CPU, ${server.mib} MiB`,
  );
  assert.ok(Math.max(command.mib, server.mib) < MEMORY_MIB_MAX, 'memory must stay under 1 GB');
}

async function benchmark(count) {
  const folder = mkdtempSync(join(tmpdir(), 'coffer-import-benchmark-'));
  const [source, target] = await Promise.all([startNode(vault, 'vault', folder), startNode(coffer, 'coffer', folder)]);
  try {
    await must(source, 'POST', 'sys/mounts/kv', { type: 'kv-v2' });
    await eventually('the mount', () => must(source, 'GET', 'kv/config'));
    const pathOf = (number) => `kv/data/team-${number % 100}/secret-${number}`;
    const write = (number, password) => must(source, 'POST', pathOf(number), { data: { user: 'app', password } });
    const tokens = [];
    await many(count, async (number) => {
      await write(number, String(number).padEnd(32, 'x'));
      const { auth } = await must(source, 'POST', 'auth/token/create-orphan', { policies: ['default'], ttl: '72h' });
      tokens[number] = auth.client_token;
    });
    await measure(`${count} secrets and tokens, import`, source, target);
    await many(CHANGES, async (number) => {
      await write(number, 'changed');
      await must(source, 'POST', 'auth/token/revoke', { token: tokens[number] });
    });
    await measure(`${count} secrets and tokens, catch-up of ${2 * CHANGES} changes`, source, target);
    const statusOf = async (token) => (await call(target.url, 'GET', 'auth/token/lookup-self', { token })).status;
    assert.deepEqual([await statusOf(tokens[0]), await statusOf(tokens[count - 1])], [403, 200]);
    for (const number of [0, count - 1]) {
      const [theirs, ours] = await Promise.all([source, target].map((server) => must(server, 'GET', pathOf(number))));
      assert.deepEqual(ours.data.data, theirs.data.data);
    }
  } finally {
    await Promise.all([source.stop(), target.stop()]);
    rmSync(folder, { recursive: true, force: true });
  }
}

const obstacle = skipWithout(vault);
if (obstacle) throw new Error(`the benchmark ${obstacle}`);
const counts = process.argv.length > 2 ? process.argv.slice(2).map(Number) : [10_000, 100_000];
if (!counts.every((count) => Number.isInteger(count) && count > CHANGES))
  throw new Error(`COUNT: expected whole numbers above ${CHANGES}`);
for (const count of counts) await benchmark(count);
