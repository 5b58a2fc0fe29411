/** A primary and a performance secondary that cannot do its job. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Site, caughtUp } from '../harness/sites.mjs';
import { linkRegion } from '../replication/regions.mjs';
import { check, conditionTest } from './condition-test.mjs';

let primary;
let secondary;
before(async () => {
  [primary, secondary] = await Promise.all([1, 2].map(() => Site.start({ nodes: 2, balanced: true })));
  await linkRegion(primary, secondary, { id: 'east', max_staleness: '10s' });
});
after(() => Promise.all([primary.stop(), secondary.stop()]));

const repair = async () => primary.balancer.heal();

test('linked sites have no conditions', async () => {
  for (const { cluster } of [primary, secondary])
    assert.deepEqual((await check(cluster, cluster.nodes[1])).conditions, []);
});

for (const role of ['primary', 'secondary'])
  conditionTest('replication-lagging', `the link is cut, on the ${role}`, async () => {
    primary.balancer.cut();
    return { cluster: { primary, secondary }[role].cluster, repair, verify: () => caughtUp(primary, secondary) };
  });

conditionTest('secondary-not-serving', 'the copy is too old, without a token', async () => {
  primary.balancer.cut();
  const { cluster } = secondary;
  return {
    cluster,
    token: '',
    repair: async () => {
      const { conditions } = await check(cluster, await secondary.leader());
      assert.match(conditions.find(({ code }) => code === 'secondary-not-serving').message, /its copy/);
      await repair();
    },
    verify: () => secondary.must('GET', 'auth/token/lookup-self'),
  };
});
