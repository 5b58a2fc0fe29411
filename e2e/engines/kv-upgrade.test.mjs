/** A KV store becomes one of version 2 while clients read it on all nodes: no secret that exists is ever missing. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster } from '../harness/cluster.mjs';
import { isLong } from '../harness/long.mjs';
import { pause } from '../harness/program.mjs';

const KEYS = isLong ? 10_000 : 1500;
const WRITERS = 64;
/** A busy machine takes its time; what is judged is what is answered. */
const PATIENCE_MS = 300_000;
const NOTICE = 'Upgrading from non-versioned to versioned data.';

/** @type {Cluster} */
let cluster;
before(async () => {
  cluster = await Cluster.start({ nodes: 3 });
});
after(() => cluster?.stop());

async function fill(server) {
  let next = 0;
  const writer = async () => {
    for (let n = next++; n < KEYS; n = next++) {
      const { status } = await cluster.request(server, 'POST', `kv/k${n}`, { body: { n } });
      assert.equal(status, 204);
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, writer));
}

/** What an answer says of the secret: its number, that it is asked for in the other version's way, or that it must wait. */
function meaning({ status, body }, number) {
  if (status === 200) return number(body) === undefined ? 'other' : `value ${number(body)}`;
  if (status === 400 && body.errors[0].startsWith(NOTICE)) return 'upgrading';
  if (status === 404 && body.warnings?.[0].startsWith('Invalid path for a versioned K/V')) return 'versioned';
  return `${status} ${JSON.stringify(body)}`;
}

test('while its data is upgraded, every node answers as the active one', async () => {
  await cluster.mountKv();
  const active = await cluster.active();
  await fill(active);
  const seen = [];
  let done = false;
  const reader = async (server, at) => {
    for (let turn = at; !done; turn += 97) {
      const n = turn % KEYS;
      const began = performance.now();
      const [old, versioned] = await Promise.all([
        cluster.request(server, 'GET', `kv/k${n}`, { timeoutMs: PATIENCE_MS }),
        cluster.request(server, 'GET', `kv/data/k${n}`, { timeoutMs: PATIENCE_MS }),
      ]);
      const ended = performance.now();
      const own = { server: server.id, n, began, ended };
      seen.push({ ...own, way: 'old', said: meaning(old, (body) => body.data?.n) });
      seen.push({ ...own, way: 'versioned', said: meaning(versioned, (body) => body.data?.data?.n) });
      // the upgrade needs a processor, too
      await pause(5);
    }
  };
  const upgrade = async () => {
    const body = { options: { version: '2' } };
    await cluster.request(active, 'POST', 'sys/mounts/kv/tune', { body, timeoutMs: PATIENCE_MS });
    const last = `kv/data/k${KEYS - 1}`;
    for (const server of cluster.nodes)
      while ((await cluster.request(server, 'GET', last, { timeoutMs: PATIENCE_MS })).status !== 200)
        assert.ok(server.process.alive);
    done = true;
  };
  await Promise.all([
    upgrade(),
    ...cluster.nodes.flatMap((server, at) => [0, 25, 50, 75].map((first) => reader(server, first + at))),
  ]);

  // From the first sign of the new version on there is no way back, on any node.
  const isSign = ({ way, said }) => (way === 'old' ? !said.startsWith('value') : !said.startsWith('404'));
  const turned = Math.min(...seen.filter(isSign).map(({ ended }) => ended));
  const wrong = seen.filter(({ way, said, n, began }) => {
    if (said === 'upgrading' || said === `value ${n}`) return false;
    return way === 'old' ? said !== 'versioned' : began > turned;
  });
  assert.deepEqual(wrong.slice(0, 5), [], `${wrong.length} of ${seen.length} answers are wrong`);
  for (const server of cluster.nodes)
    assert.ok(
      seen.some(({ server: id, way, said }) => id === server.id && way === 'versioned' && said.startsWith('value')),
    );
});
