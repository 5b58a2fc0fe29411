#!/usr/bin/env node
/**
 * How long `operator check` takes with many mounts, and then with many tokens too, and how long other requests wait.
 *
 *   checks.mjs [MOUNTS] [TOKENS]   2,000 and 100,000 if left out
 */
import assert from 'node:assert/strict';
import { setTimeout } from 'node:timers/promises';
import { check } from '../conditions/condition-test.mjs';
import { Cluster, must } from '../harness/cluster.mjs';

const MOUNTS = Number(process.argv[2] ?? 2000);
const TOKENS = Number(process.argv[3] ?? 100_000);
const NAMESPACES = 100;
const AT_ONCE = 32;

const cluster = await Cluster.start({ nodes: 1 });
const [node] = cluster.nodes;
const post = (path, body = {}) => must({ url: node.url, token: cluster.token }, 'POST', path, body);

async function each(count, work) {
  let next = 0;
  const worker = async () => {
    while (next < count) await work(next++);
  };
  await Promise.all(Array.from({ length: AT_ONCE }, worker));
}

/** Half of the mounts are in namespaces. A fifth are PKI, with a CA that expires soon. */
async function mount(number) {
  const namespace = number < MOUNTS / 2 ? '' : `tenant-${number % NAMESPACES}/`;
  const type = ['pki', 'transit', 'kv', 'kv', 'kv-v2'][number % 5];
  await post(`${namespace}sys/mounts/m${number}`, { type });
  if (type === 'pki')
    await post(`${namespace}m${number}/root/generate/internal`, { common_name: 'CA', key_type: 'ec', ttl: '24h' });
}

/** The restart empties the cache, and unloads the namespaces that have no background work. */
async function measure(what) {
  await node.process.end();
  await cluster.restart(node);
  await cluster.ready();
  await setTimeout(5000);
  for (const run of ['after a restart', 'again']) {
    const begunMs = performance.now();
    const checking = check(cluster, node);
    let slowestMs = 0;
    while (!(await Promise.race([checking, setTimeout(20)]))) {
      const sentMs = performance.now();
      await cluster.request(node, 'GET', 'sys/health');
      slowestMs = Math.max(slowestMs, performance.now() - sentMs);
    }
    const seconds = (performance.now() - begunMs) / 1000;
    console.log(`${what}, ${run}: ${seconds.toFixed(2)} s; slowest other request ${Math.round(slowestMs)} ms`);
    const checks = new Map((await checking).checks.map((one) => [one.code, one]));
    assert.equal(checks.get('ca-expiry').findings.length, Math.ceil(MOUNTS / 5));
    assert.equal(checks.get('root-tokens').result, 'failed');
  }
}

try {
  await each(NAMESPACES, (number) => post(`sys/namespaces/tenant-${number}`));
  await each(MOUNTS, mount);
  await measure(`${MOUNTS} mounts`);
  await each(TOKENS, () => post('auth/token/create', { policies: ['default'] }));
  if (TOKENS > 0) await measure(`and ${TOKENS} tokens`);
} finally {
  await cluster.stop();
}
