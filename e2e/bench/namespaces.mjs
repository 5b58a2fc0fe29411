#!/usr/bin/env node
/**
 * What many namespaces cost: making them, a start with them, and the memory of one that is used.
 *
 *   namespaces.mjs [COUNT]   10,000 if left out
 */
import { Cluster, call } from '../harness/cluster.mjs';

const COUNT = Number(process.argv[2] ?? 10_000);
const AT_ONCE = 32;

const cluster = await Cluster.start({ nodes: 1 });
const [node] = cluster.nodes;

/** Runs work for each number, some at a time. @returns how long it took, in seconds */
async function each(count, work) {
  const begun = performance.now();
  let next = 0;
  const worker = async () => {
    for (let number = next++; number < count; number = next++) await work(number);
  };
  await Promise.all(Array.from({ length: AT_ONCE }, worker));
  return (performance.now() - begun) / 1000;
}

async function ask(method, path, expected, options = {}) {
  const { status, body } = await call(node.url, method, path, { token: cluster.token, ...options });
  if (status !== expected) throw new Error(`${method} ${path} answered ${status}: ${JSON.stringify(body)}`);
  return body;
}

async function restarted() {
  await node.process.end();
  const begun = performance.now();
  await cluster.launch(node);
  await cluster.unseal(node);
  await cluster.ready();
  const tookMs = performance.now() - begun;
  await new Promise((resolve) => setTimeout(resolve, 3000));
  return { seconds: (tookMs / 1000).toFixed(1), residentMiB: Math.round(node.process.residentMiB) };
}

try {
  const print = (what, figure) => console.log(`${what.padEnd(52)} ${figure}`);
  const empty = await restarted();
  print('start without namespaces', `${empty.seconds} s, ${empty.residentMiB} MiB`);
  const madeIn = await each(COUNT, (number) => ask('PUT', `sys/namespaces/tenant-${number}`, 200, { body: {} }));
  print(`${COUNT} namespaces made in`, `${madeIn.toFixed(1)} s`);
  await each(COUNT, (number) => ask('POST', `tenant-${number}/sys/mounts/kv`, 204, { body: { type: 'kv' } }));
  await each(COUNT, (number) => ask('PUT', `tenant-${number}/kv/a`, 204, { body: { of: number } }));
  const full = await restarted();
  print('start with them, each with a KV store', `${full.seconds} s, ${full.residentMiB} MiB`);
  const readIn = await each(COUNT, (number) => ask('GET', `tenant-${number}/kv/a`, 200));
  const awake = node.process.residentMiB;
  print('one secret of each read for the first time in', `${readIn.toFixed(1)} s`);
  print('memory of a namespace in use', `${(((awake - full.residentMiB) * 1024) / COUNT).toFixed(1)} KiB`);
  const againIn = await each(COUNT, (number) => ask('GET', `tenant-${number}/kv/a`, 200));
  print('the same once more in', `${againIn.toFixed(1)} s`);
} finally {
  await cluster.stop();
}
