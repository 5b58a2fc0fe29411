// `npm run bench:soak -- [MINUTES [REQUESTS_A_SECOND]]`: fills the caches of three nodes, then sends mixed load with
// expiring tokens. Fails if a request fails, if the rate is missed, or if memory, disk or open files grow from the
// middle third to the last.
import { readFileSync, readdirSync, statSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createSecureContext } from 'node:tls';
import { INSPECT, connectInspector } from '../../harness/inspector.mjs';
import { coffer } from '../../harness/program.mjs';
import { check, quantile } from '../figures.mjs';
import { agentOf, pick, range, send, tally } from '../heavy/client.mjs';
import { anonymousMebibytes } from '../heavy/processes.mjs';
import { markdown } from '../tables.mjs';
import { startServer } from './servers.mjs';
import { WORKLOADS } from './workloads.mjs';

const [minutes = 60, rate = 300] = process.argv.slice(2).map(Number);
if (!(minutes >= 1 && rate >= 1)) throw new Error('MINUTES and REQUESTS_A_SECOND must be at least 1');

const APPS = 10;
const PERIODS = 6;
const GROWTH_MAX = 1.1;
const RATE_SHARE_MIN = 0.9;
/** Each expired token leaves about 750 bytes in the leader's record cache of 64 MiB, and one of 50,000 salted IDs. */
const TOKENS_TO_FILL_CACHES = 150_000;

const { cluster, pods } = await startServer(coffer, { nodes: 3, apps: APPS, env: { COFFER_NODE_OPTIONS: INSPECT } });
// Live data must not grow: one version of each secret, and tokens that expire after their pod has logged in again.
await cluster.send('POST', 'secret/config', { max_versions: 1 });
const setTokenTtl = (ttl) =>
  Promise.all(
    range(APPS).map((app) =>
      cluster.send('POST', `auth/approle/role/app-${app}`, { token_ttl: ttl, token_max_ttl: ttl }),
    ),
  );
const TOKEN_USE_MS = 45_000;

const context = createSecureContext({ ca: readFileSync(cluster.tls.certificate) });
const keepAlive = agentOf(context, { maxSockets: 16 });
const reconnect = agentOf(context, { keepAlive: false });
const errors = {};
let succeeded = 0;

async function request(agent) {
  const pod = pick(pods);
  const hasToken = performance.now() - pod.loggedInMs < TOKEN_USE_MS;
  const { method, path, token, body } = WORKLOADS[hasToken ? 'mixed' : 'login'](pod);
  try {
    const response = await send({ url: pick(cluster.nodes).url, agent, token, timeoutMs: 30_000 }, method, path, body);
    if (!token) Object.assign(pod, { token: JSON.parse(response).auth.client_token, loggedInMs: performance.now() });
    succeeded++;
  } catch (error) {
    tally(errors, error.message);
  }
}

/** A cache that still fills looks like a leak. */
async function fillCaches() {
  const sendTo = ({ url }, { method, path, token, body }) =>
    send({ url, agent: keepAlive, token, timeoutMs: 30_000 }, method, path, body);
  let left = TOKENS_TO_FILL_CACHES;
  const client = async () => {
    while (left-- > 0) {
      const pod = pick(pods);
      const token = JSON.parse(await sendTo(pick(cluster.nodes), WORKLOADS.login(pod))).auth.client_token;
      await sendTo(pick(cluster.nodes), WORKLOADS.read({ ...pod, token }));
    }
  };
  await setTokenTtl('10s');
  await Promise.all(range(48).map(client));
  await setTokenTtl('90s');
}

/** Compaction may delete a file between the listing and its `stat`. */
const directoryMebibytes = (directory) =>
  readdirSync(directory, { recursive: true })
    .map((name) => statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0)
    .reduce((sum, size) => sum + size / 2 ** 20, 0);

const RESOURCES = {
  'memory, MiB': ({ process }) => anonymousMebibytes(process.pid),
  'disk, MiB': ({ id }) => directoryMebibytes(join(cluster.folder, id)),
  'open files': ({ process }) => readdirSync(`/proc/${process.pid}/fd`).length,
};

/** @returns {Promise<number[]>} for each resource, the median over time of the node that uses most */
async function runPeriod() {
  const samples = [];
  for (const endMs = performance.now() + (minutes * 60_000) / PERIODS; performance.now() < endMs;) {
    await Promise.all([sleep(1000), ...range(rate).map((index) => request(index === 0 ? reconnect : keepAlive))]);
    samples.push(Object.values(RESOURCES).map((read) => Math.max(...cluster.nodes.map(read))));
  }
  truncateSync(join(cluster.folder, 'audit.log'));
  const medianOf = (column) =>
    quantile(
      samples.map((sample) => sample[column]),
      0.5,
    );
  return samples[0].map((_, column) => Math.round(medianOf(column)));
}

/** Resident memory includes garbage, which can hide a leak. @returns {Promise<number>} of the node that has most */
async function liveHeapMebibytes() {
  let bytes = 0;
  for (const node of cluster.nodes) {
    const inspector = await connectInspector(node.process);
    await inspector.call('HeapProfiler.collectGarbage');
    bytes = Math.max(bytes, (await inspector.call('Runtime.getHeapUsage')).usedSize);
    inspector.close();
  }
  return Number((bytes / 2 ** 20).toFixed(1));
}

await fillCaches();
const names = [...Object.keys(RESOURCES), 'live heap, MiB'];
const rows = [];
for (let period = 1; period <= PERIODS; period++) {
  const usage = [...(await runPeriod()), await liveHeapMebibytes()];
  const tokens = (await cluster.send('GET', 'auth/token/accessors?list=true')).data.keys.length;
  rows.push([Math.round((minutes * period) / PERIODS), ...usage, tokens, succeeded]);
  console.error(rows.at(-1).join(' '));
}
console.log(markdown(['until minute', ...names, 'live tokens', 'requests'], rows));
for (const [index, name] of names.entries()) {
  const peakOf = (some) => Math.max(...some.map((row) => row[index + 1]));
  const [earlier, last] = [peakOf(rows.slice(PERIODS / 3, -PERIODS / 3)), peakOf(rows.slice(-PERIODS / 3))];
  check(`${name}: ${last} in the last third, ${earlier} in the middle one`, last <= earlier * GROWTH_MAX);
}
const reached = succeeded / (minutes * 60);
check(`${reached.toFixed(0)} requests a second, of ${rate}`, reached >= rate * RATE_SHARE_MIN);
check(`failed requests: ${JSON.stringify(errors)}`, Object.keys(errors).length === 0);
process.exit();
