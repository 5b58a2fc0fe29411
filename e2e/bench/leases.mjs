#!/usr/bin/env node
/**
 * `node e2e/bench/leases.mjs [leases]`: how soon the next node leads with a million leases, and what memory it takes. Three nodes, of
 * which the active one is killed. Fails where the next one serves later than in 5 s or takes more than 600 MiB, and where a lease is lost,
 * or ends before its time. Needs 2 GB of disk for each node.
 */
import { ROOT_NAMESPACE } from '@coffer/sdk';
import { Cluster, call } from '../harness/cluster.mjs';
import { eventually, pause } from '../harness/program.mjs';
import { check, ownMiB } from './figures.mjs';
import { fillNode } from './filled-node.mjs';

const SERVES_MS_MAX = 5_000;
const MEMORY_MIB_MAX = 600;
/** A million leases are 1.6 GB, which a busy machine takes minutes for. */
const JOINED_MS_MAX = 3_600_000;
/** Tokens that end soon after the change of the lead, and when, in seconds. */
const ENDING = 200;
const ENDING_SECONDS = 60;

const wanted = Number(process.argv[2] ?? 1_000_000);
const cluster = await Cluster.start({ initialise: false });

/** What a token has, by which most leases come to be. */
const TOKEN = {
  namespace: ROOT_NAMESPACE,
  policies: ['default'],
  path: 'auth/token/create-orphan',
  metadata: null,
  displayName: 'token',
  type: 'service',
  ttlSeconds: 86_400,
  explicitMaxTtlSeconds: 0,
  periodSeconds: 0,
  renewable: true,
  numUses: 0,
  boundCidrs: [],
  role: '',
  entityId: '',
};
const TOKENS_IN_BATCH = 250;
const BATCHES_AT_ONCE = 4;

/** @param {import('@coffer/node').NodeServices} services */
async function makeLeases({ tokens, transactor }) {
  const begunMs = performance.now();
  let left = Math.ceil(wanted / TOKENS_IN_BATCH);
  const seconds = () => Math.round((performance.now() - begunMs) / 1000);
  const maker = async () => {
    while (left-- > 0) {
      if (left > 0 && left % 400 === 0) console.log(`${left * TOKENS_IN_BATCH} to be made after ${seconds()} s`);
      await transactor.run(async (tx) => {
        for (let made = 0; made < TOKENS_IN_BATCH; made++) await tokens.create(tx, TOKEN);
      });
    }
  };
  await Promise.all(Array.from({ length: BATCHES_AT_ONCE }, maker));
  console.log(`${wanted} leases made in ${seconds()} s`);
}

/** Each token has one, but for the root token. */
async function countLeases(node) {
  const answer = await cluster.request(node, 'GET', 'sys/internal/counters/tokens', { timeoutMs: 600_000 });
  if (answer.status !== 200) throw new Error(`the tokens could not be counted: ${answer.status}`);
  return answer.body.data.counters.service_tokens.total;
}

/** As Prometheus asks for them: the node looks at all tokens and leases then. */
async function figures(node) {
  await eventually(
    'the number of leases among the metrics',
    async () => /^vault_expire_num_leases\S* [1-9]/m.test(await metricsOf(node)),
    1_800_000,
    1000,
  );
}

async function metricsOf({ url }) {
  const headers = { 'x-vault-token': cluster.token };
  return (await fetch(`${url}/v1/sys/metrics?format=prometheus`, { headers })).text();
}

/** Tokens with leases that end while the test looks. @returns {Promise<string[]>} */
async function endingSoon(node) {
  const tokens = [];
  for (let at = 0; at < ENDING; at++) {
    const body = { ttl: `${ENDING_SECONDS}s`, policies: ['default'] };
    const answer = await cluster.request(node, 'POST', 'auth/token/create-orphan', { body });
    tokens.push(answer.body.auth.client_token);
  }
  return tokens;
}

async function good(node, tokens) {
  let count = 0;
  for (const token of tokens)
    if ((await call(node.url, 'GET', 'auth/token/lookup-self', { token })).status === 200) count++;
  return count;
}

/** Until a write and a look at a token succeed. @returns {Promise<number>} milliseconds */
async function nextServes(others, token) {
  const killedMs = performance.now();
  await eventually('the next active node', async () => {
    for (const { url } of others) {
      const options = { token: cluster.token, timeoutMs: 2_000 };
      const written = await call(url, 'POST', 'auth/token/create-orphan', { ...options, body: { ttl: '24h' } });
      const read = await call(url, 'GET', 'auth/token/lookup-self', { token, timeoutMs: 2_000 });
      if (written.status === 200 && read.status === 200) return true;
    }
    return false;
  });
  return performance.now() - killedMs;
}

try {
  const [first, ...others] = cluster.nodes;
  for (const node of others) await cluster.kill(node);
  cluster.nodes = [first];
  await cluster.initialise();
  await first.process.end();
  await fillNode(first, cluster.keys[0], makeLeases);
  await cluster.restart(first);
  cluster.nodes = [first, ...others];
  const begunMs = performance.now();
  for (const node of others) await cluster.restart(node, JOINED_MS_MAX);
  await cluster.ready();
  console.log(`two nodes have joined after ${Math.round((performance.now() - begunMs) / 1000)} s`);

  const before = await countLeases(await cluster.active());
  const former = await cluster.active();
  const tokens = await endingSoon(former);
  const endMs = performance.now() + ENDING_SECONDS * 1000;
  const left = cluster.nodes.filter((node) => node !== former);
  await cluster.kill(former);
  const tookMs = await nextServes(left, tokens.at(-1));
  check(`the next node serves after ${(tookMs / 1000).toFixed(1)} s`, tookMs < SERVES_MS_MAX);
  const active = await cluster.active();
  let peakMiB = 0;
  const watch = setInterval(() => (peakMiB = Math.max(peakMiB, ownMiB(active))), 250);
  const alive = await good(active, tokens);
  check(`${alive} of ${ENDING} that end soon are good`, performance.now() > endMs || alive === ENDING);
  await pause(Math.max(0, endMs - performance.now()));
  await eventually('those that end are gone', async () => (await good(active, tokens)) === 0);
  check(`all of them ended, ${Math.round((performance.now() - endMs) / 1000)} s after their time`, true);
  const after = await countLeases(active);
  check(`${after} leases, where there were ${before}`, after > before);
  await figures(active);
  clearInterval(watch);
  check(
    `the active node takes ${Math.round(peakMiB)} MiB, and ${Math.round(active.process.residentMiB)} with files`,
    peakMiB <= MEMORY_MIB_MAX,
  );
} finally {
  await cluster.stop();
}
