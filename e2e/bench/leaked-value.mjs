#!/usr/bin/env node
/**
 * `node e2e/bench/leaked-value.mjs [--keys=N] [SECRETS…]`: `coffer incident report -value -` over 25,000, 50,000 and 100,000
 * KV secrets of up to five keys, on one node with default settings. A light client reads a secret meanwhile. Needs Linux.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { inParallel } from '../../libs/base/kernel/dist/index.js';
import { Cluster, must } from '../harness/cluster.mjs';

const { values, positionals } = parseArgs({
  options: { keys: { type: 'string', default: '5' } },
  allowPositionals: true,
});
const sizes = positionals.length > 0 ? positionals.map(Number) : [25_000, 50_000, 100_000];
const newKey = () => randomBytes(24).toString('base64');
const value = newKey();
const allKeysOf = (password) => ({
  DB_URL: `postgres://shop:${encodeURIComponent(password)}@db.internal.example.com/shop`,
  API_KEY: newKey(),
  SIGNING_KEY: randomBytes(32).toString('hex'),
  HOST: 'shop.example.com',
  PORT: '3000',
});
const secretOf = (password) => Object.fromEntries(Object.entries(allKeysOf(password)).slice(0, Number(values.keys)));
const memoryMbOf = (pid, name) =>
  Math.round(new RegExp(`${name}:\\s+(\\d+)`).exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1] / 1000);

/** @returns the longest time that a read took until the signal, in milliseconds */
async function longestWaitMs(client, signal) {
  let longestMs = 0;
  while (!signal.aborted) {
    const startMs = performance.now();
    await must(client, 'GET', 'secret/data/0/0');
    longestMs = Math.max(longestMs, performance.now() - startMs);
    await sleep(20);
  }
  return Math.round(longestMs);
}

async function measure(cluster, client, secrets) {
  const [node] = cluster.nodes;
  const { pid } = node.process;
  // Resets the peak of resident memory.
  writeFileSync(`/proc/${pid}/clear_refs`, '5');
  const before = { ms: performance.now(), cpuMs: node.process.processorMs, mb: memoryMbOf(pid, 'VmRSS') };
  const done = new AbortController();
  const waiting = longestWaitMs(client, done.signal);
  const args = ['incident', 'report', '-format=json', '-value', '-'];
  const { code, stdout, stderr } = await cluster.cli(node, args, cluster.token, value);
  const seconds = Math.round((performance.now() - before.ms) / 100) / 10;
  done.abort();
  const cpuSeconds = (node.process.processorMs - before.cpuMs) / 1000;
  const memory = { beforeMb: before.mb, peakMb: memoryMbOf(pid, 'VmHWM') };
  console.log(JSON.stringify({ secrets, seconds, cpuSeconds, ...memory, longestWaitMs: await waiting }));
  assert.equal(code, 0, stderr);
  const { complete, copies } = JSON.parse(stdout);
  assert.deepEqual([complete, copies.map(({ path }) => path)], [true, ['secret/leaked']]);
}

const cluster = await Cluster.start({ nodes: 1 });
try {
  const client = { url: cluster.nodes[0].url, token: cluster.token };
  const write = (path, body) => must(client, 'POST', path, body);
  await write('sys/mounts/secret', { type: 'kv-v2' });
  await write('secret/data/leaked', { data: secretOf(value) });
  let written = 0;
  for (const size of sizes) {
    const numbers = Array.from({ length: size - written }, (_, index) => written + index);
    const put = (number) => write(`secret/data/${Math.floor(number / 100)}/${number}`, { data: secretOf(newKey()) });
    await inParallel(numbers, put, 64);
    written = size;
    // The device comes after the writes, so that the figure is that of the secrets. `incident.mjs` measures the logs.
    await write('sys/audit/file', { type: 'file', options: { file_path: join(cluster.folder, `audit-${size}.log`) } });
    await measure(cluster, client, size);
    await must(client, 'DELETE', 'sys/audit/file');
  }
} finally {
  await cluster.stop();
}
