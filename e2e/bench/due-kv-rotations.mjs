/**
 * How long KV rotations take when all are due at once, with their revocations, and how long a light client waits
 * meanwhile. On one Raft node with a file audit device. As many rotations again wait for an endpoint that hangs.
 *
 *     node e2e/bench/due-kv-rotations.mjs 1000
 */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { Cluster, must } from '../harness/cluster.mjs';
import { pause } from '../harness/program.mjs';
import { createMany } from './features/data.mjs';
import { idleEndpoint } from './features/rows/kv-rotation.mjs';

const [count = 1000] = process.argv.slice(2).map(Number);
const PERIOD_SECONDS = Math.max(10, Math.ceil(count / 25));

await using cleanups = new AsyncDisposableStack();
const cluster = await Cluster.start({ nodes: 1 });
cleanups.defer(() => cluster.stop());
const [node] = cluster.nodes;
const send = (method, path, body) => must({ url: node.url, token: cluster.token }, method, path, body);

const reached = { test: new Set(), revoke: new Set() };
const { endpoint, settings } = await idleEndpoint(({ action, path }) => reached[action]?.add(path));
const hanging = createServer(() => undefined);
await once(hanging.listen(0, '127.0.0.1'), 'listening');
for (const server of [endpoint, hanging]) cleanups.defer(() => void server.close().closeAllConnections());

await send('POST', 'sys/mounts/kv', { type: 'kv-v2' });
await send('PUT', 'sys/audit/file', { type: 'file', options: { file_path: join(cluster.folder, 'audit.log') } });
const urls = { hanging: `http://127.0.0.1:${hanging.address().port}`, working: settings.url };
for (const [folder, url] of Object.entries(urls))
  await createMany(count, async (index) => {
    const schedule = { period: PERIOD_SECONDS, overlap: 1, current_id: `first-${index}` };
    await send('POST', `kv/data/${folder}/${index}`, { data: { KEY: `first-${index}` } });
    await send('POST', `sys/secrets/rotations/kv/${folder}/${index}`, { ...settings, ...schedule, url });
  });
if (reached.test.size > 0) throw new Error('rotations fell due before all were set');

await cluster.kill(node);
await pause(PERIOD_SECONDS * 1000);
await cluster.restart(node);
await cluster.ready();
const startMs = performance.now();
const seconds = () => ((performance.now() - startMs) / 1000).toFixed(1);
let rotatedAfter;
let worstMs = 0;
while (reached.revoke.size < count) {
  const sentMs = performance.now();
  await send('GET', 'auth/token/lookup-self');
  worstMs = Math.max(worstMs, performance.now() - sentMs);
  if (reached.test.size === count) rotatedAfter ??= seconds();
  await pause(20);
}
console.log(`${count} rotations: ${rotatedAfter} s; with their revocations: ${seconds()} s`);
console.log(`longest wait of a light client: ${Math.round(worstMs)} ms`);
