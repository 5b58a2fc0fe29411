import type { QuotaNamespace } from '@coffer/core-api';
import { childCoverage } from './quota-place.ts';
import type { QuotaPlace } from './quota-place.ts';
import { QuotaTable } from './quota-table.ts';

const released = { name: 'q', namespacePath: 'a/', mountAccessor: '', role: '', inheritable: false } as QuotaPlace;
const lineage = async () => [{ path: 'a/sub/', creatorPath: 'a/' } as QuotaNamespace];

it.each([
  ['stored by an earlier release', {}, false],
  ['stored by an earlier release and written again', childCoverage(undefined, released), false],
  ['that is new', childCoverage(undefined, undefined), true],
])("a quota %s (%j) covers the tenant's child namespace: %s", async (_, coverage, isCovered) => {
  const quota = { limit: { ...released, ...coverage } };
  const found = await new QuotaTable([quota]).findWithCreators({ namespacePath: 'a/sub/' }, lineage);
  expect(found).toBe(isCovered ? quota : undefined);
});
