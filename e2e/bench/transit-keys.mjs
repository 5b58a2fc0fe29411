#!/usr/bin/env node
/**
 * `node e2e/bench/transit-keys.mjs [keys]`: the memory of a node with 100,000 transit keys: after its start, and while
 * each key is used. Fails where the start takes 50 MiB more than without keys, or the second half of the keys does.
 */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { keys } from '../../libs/plugins/secrets/transit/dist/keys/key.js';
import { Cluster, must } from '../harness/cluster.mjs';
import { check, ownMiB, timesOf } from './figures.mjs';
import { fillMount } from './filled-node.mjs';

const MORE_MIB_MAX = 50;
const wanted = Number(process.argv[2] ?? 100_000);
const cluster = await Cluster.start({ nodes: 1 });
const [node] = cluster.nodes;
const secret = () => randomBytes(32).toString('base64');
const encrypt = (name) =>
  must({ url: node.url, token: cluster.token }, 'POST', `transit/encrypt/${name}`, { plaintext: secret() });

async function started() {
  await node.process.end();
  await cluster.restart(node);
  await cluster.ready();
  await encrypt('first');
  const diskMiB = parseInt(String(execFileSync('du', ['-sm', node.folder])));
  console.log(`a start: ${node.process.processorMs} ms of processor time, ${diskMiB} MiB on the disk`);
  return ownMiB(node);
}

/** @returns the most memory meanwhile */
async function using(nameOf) {
  let peakMiB = 0;
  const beforeMs = node.process.processorMs;
  const watch = setInterval(() => (peakMiB = Math.max(peakMiB, ownMiB(node))), 250);
  await timesOf(
    (count) => count < wanted / 2,
    (count) => encrypt(nameOf(count)),
  ).finally(() => clearInterval(watch));
  const eachMicros = Math.round(((node.process.processorMs - beforeMs) / (wanted / 2)) * 1000);
  console.log(`${nameOf(0)} to ${nameOf(wanted / 2 - 1)}: ${eachMicros} µs each, ${Math.round(peakMiB)} MiB at most`);
  return peakMiB;
}

try {
  await cluster.must('POST', 'sys/mounts/transit', { type: 'transit' });
  await cluster.must('POST', 'transit/keys/first', {});
  await cluster.must('POST', 'transit/config/keys', { disable_upsert: true });
  const emptyMiB = await started();
  let first;
  await fillMount(cluster, 'transit', wanted, async (view, at) => {
    first ??= await keys.get(view, 'first');
    keys.put(view, `key-${at}`, {
      ...first,
      versions: { 1: { ...first.versions[1], secret: secret(), hmacKey: secret() } },
    });
  });
  await cluster.restart(node);
  const fullMiB = await started();
  check(`${Math.round(fullMiB)} MiB after it, ${Math.round(emptyMiB)} without keys`, fullMiB < emptyMiB + MORE_MIB_MAX);
  await using(() => 'first');
  const halfMiB = await using((count) => `key-${count}`);
  const allMiB = await using((count) => `key-${wanted / 2 + count}`);
  check(`the second half of the keys takes ${Math.round(allMiB - halfMiB)} MiB more`, allMiB < halfMiB + MORE_MIB_MAX);
} finally {
  await cluster.stop();
}
