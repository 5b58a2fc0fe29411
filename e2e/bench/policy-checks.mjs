#!/usr/bin/env node
/**
 * How long the policy checks take, and how long other requests wait. Each entity has its own set of three policies.
 * Each policy has ten rules, and one in ten requires approval.
 *
 *   policy-checks.mjs [POLICIES] [ENTITIES]   1,000 and 10,000 if left out
 */
import assert from 'node:assert/strict';
import { setTimeout } from 'node:timers/promises';
import { Cluster, must } from '../harness/cluster.mjs';

const POLICIES = Number(process.argv[2] ?? 1000);
const ENTITIES = Number(process.argv[3] ?? 10_000);
const HELD = 'control_group { factor "f" { identity { group_names = ["leads"] } } }';

const cluster = await Cluster.start({ nodes: 1 });
const [node] = cluster.nodes;
const send = (...request) => must({ url: node.url, token: cluster.token }, ...request);
const times = (length, make) => Array.from({ length }, (_, index) => make(index));
const rule = (path, more = '') => `path "apps/data/${path}" { capabilities = ["read", "update"] ${more} }\n`;

async function each(count, work) {
  for (let start = 0; start < count; start += 50)
    await Promise.all(times(Math.min(50, count - start), (index) => work(start + index)));
}

async function measure(what, ...request) {
  const begunMs = performance.now();
  const running = send(...request);
  let slowestMs = 0;
  while (!(await Promise.race([running.then(() => true), setTimeout(20)]))) {
    const sentMs = performance.now();
    await cluster.request(node, 'GET', 'sys/health');
    slowestMs = Math.max(slowestMs, performance.now() - sentMs);
  }
  console.log(
    `${what}: ${Math.round(performance.now() - begunMs)} ms; slowest other request ${Math.round(slowestMs)} ms`,
  );
  return running;
}

try {
  await send('POST', 'sys/mounts/apps', { type: 'kv-v2' });
  await each(POLICIES, (n) => {
    const rules = [rule(`${n}/*`), rule(`${n}/prod/*`, n % 10 ? '' : HELD), ...times(8, (at) => rule(`${n}/${at}`))];
    return send('POST', `sys/policy/p${n}`, { policy: rules.join('') });
  });
  await each(ENTITIES, (n) => {
    const policies = [n, Math.floor(n / 7), Math.floor(n / 31)].map((at) => `p${at % POLICIES}`);
    return send('POST', 'identity/entity', { policies });
  });
  const { data } = await measure('checks', 'GET', 'sys/checks');
  for (const { findings } of data.checks.filter(({ code }) => code.startsWith('policy-')))
    assert.equal(findings.length, Math.ceil(POLICIES / 10));
  await measure('deleting a policy', 'DELETE', 'sys/policy/p0');
  for (const count of [1500, 7000]) {
    const policy = times(count, (n) => rule(`${n}/*`, HELD)).join('');
    await measure(`writing ${count} rules`, 'POST', 'sys/policy/large', { policy });
  }
} finally {
  await cluster.stop();
}
