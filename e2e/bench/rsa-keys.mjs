#!/usr/bin/env node
/**
 * `node e2e/bench/rsa-keys.mjs [seconds]`: how long others wait while eight clients have RSA keys of 4,096 bits made, by
 * transit, PKI and SSH. Fails where a p99 is three times what it was before. Needs a quiet machine.
 */
import { Cluster, must } from '../harness/cluster.mjs';
import { pause } from '../harness/program.mjs';
import { check, quantile, spread, timesOf } from './figures.mjs';

const seconds = Number(process.argv[2] ?? 15);
const cluster = await Cluster.start({ nodes: 1 });
const post = (path, body) => must({ url: cluster.nodes[0].url, token: cluster.token }, 'POST', path, body);

const OTHERS = {
  'KV write': () => post('kv/a', { a: 'b' }),
  encryption: () => post('transit/encrypt/aes', { plaintext: 'YQ==' }),
  'P-256 certificate': () => post('pki/issue/small', { common_name: 'a.example.com' }),
  'RSA-2048 signature': () => post('transit/sign/rsa', { input: 'YQ==' }),
};
const MAKERS = [
  (count) => post(`transit/keys/large-${count}`, { type: 'rsa-4096' }),
  () => post('pki/issue/large', { common_name: 'a.example.com' }),
  () => post('ssh/issuers/import', { key_type: 'rsa', key_bits: 4096 }),
];

/** Each kind about a hundred times a second. */
function others(forSeconds) {
  const endMs = performance.now() + forSeconds * 1000;
  return Promise.all(
    Object.values(OTHERS).map(async (ask) => {
      const times = [];
      for (; performance.now() < endMs; await pause(10)) times.push(...(await timesOf((count) => count < 1, ask, 1)));
      return times;
    }),
  );
}

try {
  for (const type of ['kv', 'transit', 'pki', 'ssh']) await post(`sys/mounts/${type}`, { type });
  await post('transit/keys/rsa', { type: 'rsa-2048' });
  await post('pki/root/generate/internal', { common_name: 'Top', key_type: 'ec' });
  await post('pki/roles/small', { allow_any_name: true, ttl: '1h', key_type: 'ec' });
  await post('pki/roles/large', { allow_any_name: true, ttl: '1h', key_type: 'rsa', key_bits: 4096 });
  await others(3);
  const before = await others(seconds);
  let isOver = false;
  const making = timesOf(
    () => !isOver,
    (count) => MAKERS[count % MAKERS.length](count),
  );
  const [during, made] = await Promise.all([others(seconds).finally(() => (isOver = true)), making]);
  for (const [at, name] of Object.keys(OTHERS).entries())
    check(
      `${name}: ${spread(during[at])}; before: ${spread(before[at])}`,
      quantile(during[at], 0.99) < 3 * quantile(before[at], 0.99),
    );
  console.log(`${made.length} keys were made`);
} finally {
  await cluster.stop();
}
