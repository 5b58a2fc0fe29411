import { definePart } from '@coffer/core-define-part';
import { policyUsagePaths } from './policy-usage.path.ts';
import type { PolicyUsageDeps } from './policy-usage.ts';

/** Reports from the usage tallies whether it is safe to tighten a policy. */
export const policyUsage = definePart({
  name: 'policyUsage',
  needs: ['identity', 'mounts', 'namespaces', 'policies', 'router', 'tokens', 'usage'],
  create: (deps): PolicyUsageDeps => deps,
  paths: policyUsagePaths,
});
