import { CHAINS_MAX, bounded, emptyCoverage, withCluster, withNode } from '@coffer/core-audit';
import { Verification } from './verification.ts';

const site = { id: 'c' };
const device = { path: 'file/', type: 'file', description: '', local: false, options: {}, salt: 's' };
const view = { nowMs: 1000, site, otherSites: [], followedMs: new Map(), nodeIds: ['a'], devices: [device] };
const upgraded = withCluster(emptyCoverage(site, 1000), view);
const startedAt = (sinceMs: number) => {
  const chains = [{ id: String(sinceMs), device: 'file/', startMs: sinceMs }];
  return { site, nodeId: 'a', address: '', sinceMs, chains };
};
const messages = (coverage: typeof upgraded | undefined, sinceMs?: number) =>
  new Verification(coverage, 'file/').result(sinceMs).problems.map(({ message }) => message);

it('covers nothing before the upgrade', () => {
  expect(messages(undefined, 2000)).toEqual([expect.stringContaining('not recorded yet')]);
  expect(messages(upgraded, 999)).toEqual([expect.stringMatching(/^before 1970-01-01T00:00:01.*unverifiable/)]);
  expect(messages(upgraded, 1000)).toEqual([]);
});

it('does not change while the cluster stays the same', () => {
  const coverage = withNode(upgraded, startedAt(2000));
  expect(withNode(coverage, startedAt(2000))).toBe(coverage);
  expect(JSON.stringify(bounded(withCluster(coverage, { ...view, nowMs: 9000 })))).toBe(JSON.stringify(coverage));
});

it("does not let a late message of a node's former process end its present chain", () => {
  expect(withNode(withNode(upgraded, startedAt(3000)), startedAt(2000)).chains[0]?.endMs).toBeUndefined();
});

it('stays bounded, and no longer claims the period that it dropped', () => {
  let coverage = upgraded;
  for (let start = 0; start < CHAINS_MAX + 10; start++) coverage = bounded(withNode(coverage, startedAt(2000 + start)));
  expect(coverage.chains).toHaveLength(CHAINS_MAX);
  expect(messages(coverage, 2009)[0]).toContain('before 1970-01-01T00:00:02.010Z, it is no longer recorded');
});
