/** The usual reason for a restore is a large deletion, which must not keep revocations from being repeated. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Site } from '../harness/sites.mjs';
import { restore, save } from '../harness/snapshots.mjs';

it('repeats a revocation although the deleted secrets exceed the limit of the comparison', async (t) => {
  const site = await Site.start({ sealKey: 'a'.repeat(64) });
  t.after(() => site.stop());
  await site.must('POST', 'sys/mounts/bulk', { type: 'kv' });
  const value = 'v'.repeat(500_000);
  for (let at = 0; at < 280; at++) await site.must('POST', `bulk/${at}`, { value });
  const token = (await site.must('POST', 'auth/token/create')).auth.client_token;
  const archive = await save(site.cluster, await site.leader());
  await site.must('POST', 'auth/token/revoke', { token });
  await site.must('DELETE', 'sys/mounts/bulk');

  const { text } = await restore(site.cluster, await site.leader(), archive, { query: '?repeat_revocations=true' });
  const { complete, repeated } = JSON.parse(text).data;
  assert.deepEqual([complete, repeated], [true, { 'revoked token': 1 }]);
  assert.equal((await site.must('GET', 'bulk/279')).data.value, value);
});
