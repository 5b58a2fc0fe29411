#!/usr/bin/env node
/**
 * Secrets sync on three nodes, to a mock of AWS Secrets Manager without a rate limit. Run it with isolated.mjs.
 *
 *   sync.mjs [ASSOCIATIONS…]   1,000 and 10,000 if left out
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { inParallel } from '../../libs/base/kernel/dist/index.js';
import { Cluster, must } from '../harness/cluster.mjs';
import { INSPECT, connectInspector } from '../harness/inspector.mjs';
import { eventually } from '../harness/program.mjs';
import { startStore } from '../sync/mocks/index.mjs';

const SIZES = process.argv.length > 2 ? process.argv.slice(2).map(Number) : [1000, 10_000];
const SAMPLES = 50;
const WITHIN_MS = 600_000;
const [LARGE, OTHER] = ['sys/sync/destinations/aws-sm/large', 'sys/sync/destinations/aws-sm/other'];
if (!SIZES.every((size) => Number.isInteger(size) && size > 0)) throw new Error('ASSOCIATIONS must be positive');

async function timed(work) {
  const startMs = performance.now();
  await work();
  return Math.round(performance.now() - startMs);
}

async function liveHeapMebibytes(node) {
  const inspector = await connectInspector(node.process);
  await inspector.call('HeapProfiler.collectGarbage');
  const { usedSize } = await inspector.call('Runtime.getHeapUsage');
  inspector.close();
  return Math.round(usedSize / 2 ** 20);
}

/** From the start of a write until the store has the value. @returns {Promise<string>} median and maximum */
async function latency(write, store, name) {
  const times = [];
  for (let sample = 0; sample < SAMPLES; sample++) {
    const change = async () => {
      await write(`kv/data/${name}`, { data: { sample } });
      const timeout = AbortSignal.timeout(WITHIN_MS);
      while (store.value(name) !== JSON.stringify({ sample })) await sleep(1, undefined, { signal: timeout });
    };
    times.push(await timed(change));
  }
  times.sort((a, b) => a - b);
  return `${times[SAMPLES / 2]} / ${times.at(-1)}`;
}

async function measure(cluster, store, size) {
  const leader = await cluster.active();
  const server = { url: leader.url, token: cluster.token };
  const write = (path, body) => must(server, 'POST', path, body);
  const set = (path, name) => write(`${path}/associations/set`, { mount: 'kv', secret_name: name });
  const names = Array.from({ length: size }, (_, number) => `app-${number}`);
  const writeAll = (value) => inParallel(names, (name) => write(`kv/data/${name}`, { data: { value } }));
  const arrival = (value) =>
    eventually('all copies', () => names.every((name) => store.value(name)?.includes(value)), WITHIN_MS);
  await write('sys/mounts/kv', { type: 'kv-v2' });
  for (const path of [LARGE, OTHER]) await write(path, { ...store.fields, secret_name_template: '{{.SecretPath}}' });
  await write('kv/data/single', { data: {} });
  await set(OTHER, 'single');
  await writeAll('first');

  const row = { 'heap before, MiB': await liveHeapMebibytes(leader) };
  row['associate all, ms'] = await timed(() =>
    inParallel(names, (name) => set(LARGE, name)).then(() => arrival('first')),
  );
  row['change all, ms'] = await timed(() => writeAll('second').then(() => arrival('second')));
  row['read all statuses, ms'] = await timed(() => must(server, 'GET', `${LARGE}/associations`));
  row['one change, median / max ms'] = await latency(write, store, names[0]);
  const hang = Promise.withResolvers();
  store.intercept(({ name }) => (name === 'single' ? undefined : hang.promise));
  await writeAll('third');
  row['beside a hung destination, ms'] = await latency(write, store, 'single');
  row['heap with all pending, MiB'] = await liveHeapMebibytes(leader);
  hang.resolve();
  await arrival('third');
  row['purge, ms'] = await timed(async () => {
    await must(server, 'DELETE', `${LARGE}?purge=true`);
    await eventually('the purge', async () => (await cluster.request(leader, 'GET', LARGE)).status === 404, WITHIN_MS);
  });
  if (store.names().length !== 1) throw new Error('the purge has left copies');
  return row;
}

for (const size of SIZES) {
  const store = await startStore('aws-sm', { writesMax: Infinity });
  const cluster = await Cluster.start({ env: { ...store.env, COFFER_NODE_OPTIONS: INSPECT } });
  try {
    console.log(`${size} associations`, await measure(cluster, store, size));
  } finally {
    await cluster.stop();
    await store.close();
  }
}
