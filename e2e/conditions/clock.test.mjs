/** Clocks that jump together, and one that is off alone. */
import assert from 'node:assert/strict';
import { after, before } from 'node:test';
import { systemClock } from '../../libs/base/kernel/dist/index.js';
import { Cluster, call } from '../harness/cluster.mjs';
import { eventually, pause } from '../harness/program.mjs';
import { check, conditionTest } from './condition-test.mjs';

const HOUR_MS = 3_600_000;

let cluster;
let downMs = 0;
let elapsedMs = 0;
const runtime = (node) => ({
  clock: {
    ...systemClock,
    nowMs: () => Date.now() + downMs + elapsedMs + (node.skewMs ?? 0),
    monotonicMs: () => performance.now() + elapsedMs,
  },
});
before(async () => (cluster = await Cluster.start({ runtime })));
after(() => cluster.stop());

/** Retries, since a change of the clock may cause an election. */
const must = (...request) => eventually(request[1], async () => (await cluster.must(...request)) || true);
const countTokens = async () => (await must('GET', 'auth/token/accessors?list=true')).data.keys.length;

async function restartAt(offsetMs) {
  await Promise.all(cluster.nodes.map((node) => node.process.end()));
  downMs = offsetMs;
  await Promise.all(cluster.nodes.map((node) => cluster.restart(node)));
  await cluster.ready();
}

async function assertPublic(node, code) {
  await eventually(`${code} is listed without a token`, async () =>
    (await check(cluster, node, '')).conditions.some((one) => one.code === code),
  );
}

// Each outage begins in the past, because the remedy compares the server's time with the CLI's.
conditionTest('clock-hold', 'the cluster was off for a night', async () => {
  await restartAt(-14 * HOUR_MS);
  await must('POST', 'auth/token/create', { ttl: '1h' });
  await restartAt(0);
  await assertPublic((await cluster.standbys())[0], 'clock-hold');
  await must('POST', 'auth/token/create', { ttl: '8s' });
  const repair = () => eventually('only the new token is revoked', async () => (await countTokens()) === 2);
  const verify = () => eventually('the old token is revoked', async () => (await countTokens()) === 1);
  return { cluster, repair, verify };
});

conditionTest('clock-unconfirmed', 'the hold after a night off has run out', async () => {
  const holdMs = 5 * 60_000;
  await restartAt(-14 * HOUR_MS);
  await must('POST', 'sys/mounts/pki', { type: 'pki' });
  await must('POST', 'pki/root/generate/internal', { common_name: 'ca', key_type: 'ec', ttl: '700h' });
  await must('POST', 'pki/roles/any', { allow_any_name: true, key_type: 'ec', ttl: '1h' });
  await must('POST', 'pki/issue/any', { common_name: 'a' });
  await restartAt(-holdMs);
  for (const node of cluster.nodes) await assertPublic(node, 'clock-hold');
  elapsedMs = holdMs;
  // The leader stores the end of the hold within a second. A restart before that would repeat the hold.
  await must('POST', 'sys/policies/acl/any', { policy: '# Waits for a leader.' });
  await pause(2000);
  const tidy = async () => {
    const { warnings } = await must('POST', 'pki/tidy', { tidy_cert_store: true, safety_buffer: 1 });
    return eventually('tidy finishes', async () => {
      const { data } = await must('GET', 'pki/tidy-status');
      const named = [warnings.join(), data.message].map((text) => /condition: ([a-z-]+)/.exec(text)?.[1]);
      return data.state === 'Finished' && [data.cert_store_deleted_count, ...named];
    });
  };
  const repair = async () => assert.deepEqual(await tidy(), [0, 'clock-unconfirmed', 'clock-unconfirmed']);
  return { cluster, repair, verify: async () => assert.deepEqual(await tidy(), [1, undefined, undefined]) };
});

conditionTest('clock-skew', 'a standby is 30 seconds ahead', async () => {
  const [wrong] = await cluster.standbys();
  wrong.skewMs = 30_000;
  await assertPublic(wrong, 'clock-skew');
  const repair = async ({ node }) => {
    assert.equal(node, wrong.id);
    wrong.skewMs = 0;
  };
  const verify = () =>
    eventually('it is healthy', async () => (await call(wrong.url, 'GET', 'sys/health?standbyok=true')).status === 200);
  return { cluster, repair, verify };
});
