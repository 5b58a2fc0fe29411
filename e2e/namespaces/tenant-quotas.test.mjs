/** Usage is counted in memory, so each event that replaces the active node or its state must count it again. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { it } from 'node:test';
import { eventually } from '../harness/program.mjs';
import { Site, caughtUp, link, switchOver } from '../harness/sites.mjs';

const SECRET = { value: 'x'.repeat(100_000) };

const usageAt = (site) =>
  eventually('the usage', async () => {
    const usage = (await site.request('GET', 'team/sys/quotas/usage')).body?.data?.usage;
    return usage?.storage_bytes ? usage : undefined;
  });

async function cli({ cluster }, ...args) {
  const { code, stdout, stderr } = await cluster.cli(await cluster.active(), args);
  assert.equal(code, 0, stderr);
  return stdout;
}

it('a tenant quota holds after a restore, a restart, and a switchover and back', async (t) => {
  const [a, b] = await Promise.all([Site.start(), Site.start()]);
  t.after(() => Promise.all([a.stop(), b.stop()]));
  await a.must('POST', 'sys/namespaces/team', {});
  await a.must('POST', 'team/sys/mounts/kv', { type: 'kv' });
  await a.must('POST', 'sys/quotas/tenant/team', { max_storage_bytes: 150_000, max_mounts: 7 });
  const empty = await usageAt(a);
  await a.must('POST', 'team/kv/one', SECRET);
  const full = await usageAt(a);
  const assertFull = async (site) => {
    assert.deepEqual(await usageAt(site), full);
    assert.equal((await site.request('POST', 'team/kv/two', SECRET)).status, 429);
  };
  assert.match(await cli(a, 'namespace', 'usage', 'team'), /^mounts +1 +7 \(team\/\)$/m);

  const snapshot = join(a.cluster.folder, 'full.snap');
  await cli(a, 'operator', 'raft', 'snapshot', 'save', snapshot);
  await a.must('DELETE', 'team/kv/one');
  assert.deepEqual(await usageAt(a), empty);
  await cli(a, 'operator', 'raft', 'snapshot', 'restore', snapshot);
  await assertFull(a);

  await a.kill();
  await a.restart();
  await assertFull(a);

  await link(a, b, 'b');
  await caughtUp(a, b);
  await switchOver(a, b);
  await assertFull(b);
  await b.must('DELETE', 'team/kv/one');
  await caughtUp(b, a);
  await switchOver(b, a);
  assert.deepEqual(await usageAt(a), empty);
});
