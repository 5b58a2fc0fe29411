import { definePart } from '@coffer/core-define-part';
import { policyChecks } from './policies.checks.ts';
import { policyDependents } from './policy-uses.ts';
import type { PolicyUseDeps } from './policy-uses.ts';

/** Checks policies together with their holders, approver groups and MFA methods. */
export const policyUses = definePart({
  name: 'policyUses',
  needs: ['policies', 'identity', 'router'],
  uses: ['clients', 'mfa', 'mounts', 'namespaces', 'tokens'],
  create: (deps): PolicyUseDeps => deps,
  conditions: policyChecks,
  dependents: policyDependents,
});
