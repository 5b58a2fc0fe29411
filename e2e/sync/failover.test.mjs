/** The leader is killed before and after each request that a sync sends. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { Cluster } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { TYPES, startStore } from './mocks/index.mjs';

/** Each leaves the copy with this value. */
const CHANGES = [
  ['create', 'one', ({ cluster, path, source }) => cluster.must('POST', `${path}/associations/set`, source)],
  ['update', 'two', ({ cluster, secret }) => cluster.must('POST', secret, { data: { k: 'two' } })],
  ['delete', undefined, ({ cluster, secret }) => cluster.must('DELETE', secret)],
  ['recover', 'three', ({ cluster, secret }) => cluster.must('POST', secret, { data: { k: 'three' } })],
  ['remove', undefined, ({ cluster, path, source }) => cluster.must('POST', `${path}/associations/remove`, source)],
];

async function statusesOf({ cluster, source }) {
  const { data } = await cluster.must('GET', `sys/sync/associations/kv/${source.secret_name}`);
  return Object.values(data.associated_destinations).map((each) => [each.sync_status, each.drift_detected_at]);
}

/** @returns whether the change had that many steps, so that the leader was killed */
async function killAt(step, run, [name, value, apply]) {
  const { cluster, store, copy } = run;
  await cluster.must('POST', 'sys/sync/config', { disabled: true });
  await apply(run);
  const [leader, [standby]] = [await cluster.active(), await cluster.standbys()];
  let [steps, killed] = [0, undefined];
  store.intercept(async ({ kind, phase }) => {
    // A read changes nothing, so the moments before and after it are one step.
    if (kind === 'auth' || (kind === 'read' && phase === 'after') || steps++ !== step) return undefined;
    await (killed = cluster.kill(leader));
    return 503;
  });
  const resumed = await cluster.request(standby, 'POST', 'sys/sync/config', { body: { disabled: false } });
  assert.equal(resumed.status, 200);
  const expected = name === 'remove' ? [] : [[value ? 'SYNCED' : 'UNSYNCED', null]];
  await eventually(`${name}, killed at step ${step}`, async () => isDeepStrictEqual(await statusesOf(run), expected));
  assert.equal(store.value(copy)?.toString(), value, `${name}, killed at step ${step}`);
  if (!killed) return false;
  await killed;
  await cluster.restart(leader);
  return true;
}

for (const type of TYPES)
  it(`${type} converges, and keeps a foreign secret`, async (test) => {
    const store = await startStore(type, { delayMs: 0, writesMax: Infinity });
    test.after(() => store.close());
    const cluster = await Cluster.start({ env: store.env });
    test.after(() => cluster.stop());
    const nameOf = (name) => (type === 'gh' ? `${name}k`.toUpperCase() : `${name}k`);
    const path = `sys/sync/destinations/${type}/prod`;
    await cluster.must('POST', 'sys/mounts/kv', { type: 'kv-v2' });
    const naming = { granularity: 'secret-key', secret_name_template: '{{.SecretPath}}{{.SecretKey}}' };
    await cluster.must('POST', path, { ...store.fields, ...naming });
    store.plant(nameOf('foreign'), 'planted');

    const kills = [];
    for (let step = 0; kills.at(-1) !== 0; step++) {
      const name = `app${step}`;
      const run = { cluster, store, path, copy: nameOf(name), secret: `kv/data/${name}` };
      await cluster.must('POST', run.secret, { data: { k: 'one' } });
      kills.push(0);
      for (const change of CHANGES)
        kills[step] += Number(await killAt(step, { ...run, source: { mount: 'kv', secret_name: name } }, change));
    }
    test.diagnostic(`${type}: ${kills.reduce((sum, count) => sum + count)} kills`);
    assert.deepEqual(kills.slice(0, 3), [5, 5, 5]);

    // The leader dies while it looks at the foreign secret, and the next one purges the destination.
    await cluster.must('POST', 'kv/data/foreign', { data: { k: 'ours' } });
    const leader = await cluster.active();
    store.intercept(({ kind }) => (kind === 'read' && leader.process.alive ? cluster.kill(leader) : undefined));
    const source = { mount: 'kv', secret_name: 'foreign' };
    await assert.rejects(cluster.must('POST', `${path}/associations/set`, source));
    await eventually('a conflict', async () => (await statusesOf({ cluster, source }))[0][0] === 'CLIENT_SIDE_ERROR');
    await cluster.must('DELETE', `${path}?purge=true`);
    await eventually(
      'the purge',
      async () => (await cluster.request(await cluster.active(), 'GET', path)).status === 404,
    );
    assert.deepEqual([store.names(), String(store.value(nameOf('foreign')))], [[nameOf('foreign')], 'planted']);
  });
