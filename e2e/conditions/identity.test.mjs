/** Entities that need an operator's decision. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { Cluster } from '../harness/cluster.mjs';
import { conditionTest } from './condition-test.mjs';

conditionTest('duplicate-entities', 'an import brings two spellings of an address', async (t) => {
  const cluster = await Cluster.start({ nodes: 2 });
  t.after(() => cluster.stop());
  await cluster.must('POST', 'sys/namespaces/team');
  await cluster.must('POST', 'team/sys/auth/sso', { type: 'jwt' });
  const { accessor } = (await cluster.must('GET', 'team/sys/auth/sso')).data;
  for (const [name, policies] of Object.entries({ 'Kim@example.com': [], 'kim@example.com': ['deploy'] })) {
    const aliases = [{ name, mount_accessor: accessor }];
    await cluster.must('POST', 'team/identity/entity/import', { id: randomUUID(), policies, aliases });
  }
  const repair = async ({ namespace, message }) => {
    assert.equal(namespace, 'team/');
    assert.match(message, /Kim@example\.com/);
  };
  const verify = async () => {
    const lookup = { alias_name: 'Kim@example.com', alias_mount_accessor: accessor };
    const { data } = await cluster.must('POST', 'team/identity/lookup/entity', lookup);
    assert.deepEqual([data.policies, data.merged_entity_ids.length], [['deploy'], 1]);
  };
  return { cluster, repair, verify };
});
