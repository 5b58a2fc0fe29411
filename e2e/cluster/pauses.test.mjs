/**
 * The active node stops for a while (SIGSTOP), as a machine does that is moved or has no processor, or is cut off from
 * the others. Its connections stay open. Clients notice a pause, and nothing else: each write is done once, and is
 * answered. When it is back, it judges nothing by the state that it had. Only a node that has been cut off for over a
 * second responds 503, and its clients try again.
 *
 *   COFFER_PAUSES_LONG=1   20 times each
 */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { must } from '../harness/call.mjs';
import { ChaosCluster } from '../chaos/chaos-cluster.mjs';
import { eventually, pause } from '../harness/program.mjs';

const LONG = Boolean(process.env.COFFER_PAUSES_LONG);
const TIMES = LONG ? 20 : 3;
/** Followers wait for up to two election timeouts of 1.1 s. A split vote doubles that. */
const GAP_MS_MAX = 2500;
const WRITERS = 30;

/** A write that is repeated for as long as it gets 503. Its key makes it take effect once. */
function writeUntilServed(cluster, node, path, options) {
  const headers = { 'Idempotency-Key': randomUUID() };
  return eventually(`${path} is served`, async () => {
    const response = await cluster.request(node, 'POST', path, { ...options, headers });
    return response.status !== 503 && response;
  });
}

/** Writers of a key each, whose version tells how often it was written. */
class Writers {
  failures = [];
  /** When each write was answered, in milliseconds. */
  answeredAtMs = [];
  #stopped = false;
  #running;

  constructor(send, nodes, round) {
    this.#running = Promise.all(
      Array.from({ length: WRITERS }, async (_, writer) => {
        const node = nodes[writer % nodes.length];
        const path = `kv2/data/round-${round}-${writer}`;
        for (let version = 1; !this.#stopped; version++) {
          const { status, body } = await send(node, path, { body: { data: { version } } });
          if (status !== 200 || body.data.version !== version) {
            this.failures.push(`${path}: ${status} ${JSON.stringify(body)} in the place of version ${version}`);
            return;
          }
          this.answeredAtMs.push(performance.now());
          await pause(2);
        }
      }),
    );
  }

  goOn(from = this.answeredAtMs.length) {
    return eventually('writes go on', () =>
      Promise.resolve(this.failures.length > 0 || this.answeredAtMs.length > from + 5 * WRITERS),
    );
  }

  async stop() {
    this.#stopped = true;
    await this.#running;
  }

  longestGapMs(fromMs) {
    const times = this.answeredAtMs.filter((atMs) => atMs > fromMs - 200);
    return Math.max(...times.slice(1).map((atMs, index) => atMs - times[index]));
  }
}

function cutOff({ network, nodes }, node) {
  network.setAround(node.id, nodes, { mode: 'drop' });
  return () => network.heal();
}

/** Each begins an absence of a node. @returns what ends it */
const ABSENCES = {
  'stops for a while'(cluster, node) {
    cluster.freeze(node);
    return () => cluster.thaw(node);
  },
  'is cut off for a while': cutOff,
  // Only so it serves requests in the belief that it leads, while another does.
  'stops, and is cut off when it goes on,'(cluster, node) {
    cluster.freeze(node);
    // What the others answer at once reaches it: it has just committed something when it goes on.
    const cut = pause(30).then(() => cutOff(cluster, node));
    return async () => {
      const heal = await cut;
      cluster.thaw(node);
      await pause(150);
      heal();
    };
  },
};

let cluster;

const post = ({ url }, path, body) => must({ url, token: cluster.token }, 'POST', path, body);
const allow = (node, name, capability) =>
  post(node, `sys/policies/acl/${name}`, { policy: `path "kv2/*" { capabilities = ["${capability}"] }` });
const tokenOf = async (node, name) => (await post(node, 'auth/token/create', { policies: [name] })).auth.client_token;

/** @returns the longest gap in good writes, in milliseconds */
async function oneAbsence(begin, round) {
  const active = await cluster.active(30_000);
  const other = cluster.nodes.find((node) => node !== active);
  const send = (node, path, options) =>
    begin === cutOff && node === active
      ? writeUntilServed(cluster, node, path, options)
      : cluster.request(node, 'POST', path, options);
  const write = async (token, key) =>
    (await send(active, `kv2/data/${round}-${key}`, { token, body: { data: {} } })).status;
  await allow(active, 'narrowed', 'create');
  const narrowed = await tokenOf(active, 'narrowed');
  const writers = new Writers(send, cluster.nodes, round);
  let end, gapMs, late;
  try {
    await writers.goOn();
    const beganMs = performance.now();
    end = begin(cluster, active);
    // what was answered before is read by now
    await pause(100);
    await writers.goOn();
    gapMs = writers.longestGapMs(beganMs);
    await allow(other, 'narrowed', 'read');
    late = Promise.all([write(narrowed, 'refused'), write(await tokenOf(other, 'writer'), 'allowed')]);
    // both lie at the node that was away when it comes back
    await pause(20);
  } finally {
    await end?.();
    await writers.stop();
  }
  assert.deepEqual([writers.failures, await late], [[], [403, 200]], `round ${round}${cluster.tailOfLogs()}`);
  await cluster.ready();
  return gapMs;
}

describe('an active node that', () => {
  before(async () => {
    cluster = await ChaosCluster.start({ tmpfs: false });
    await post(cluster.nodes[0], 'sys/mounts/kv2', { type: 'kv', options: { version: '2' } });
    await allow(cluster.nodes[0], 'writer', 'create');
  });
  after(() => cluster?.stop());

  for (const [index, [name, begin]] of Object.entries(ABSENCES).entries())
    it(`${name} leaves no write undone, done twice or unknown, ${TIMES} times`, { timeout: 290_000 }, async () => {
      const gapsMs = [];
      for (let round = 0; round < TIMES; round++) gapsMs.push(await oneAbsence(begin, index * TIMES + round));
      gapsMs.sort((a, b) => a - b);
      console.log(`${name}: longest gap in good writes each time, ms: ${gapsMs.map(Math.round).join(' ')}`);
      assert.ok(gapsMs[TIMES >> 1] < GAP_MS_MAX, `median ${gapsMs[TIMES >> 1]} ms`);
      assert.ok(gapsMs.at(-1) < 2 * GAP_MS_MAX, `longest ${gapsMs.at(-1)} ms`);
    });
});
