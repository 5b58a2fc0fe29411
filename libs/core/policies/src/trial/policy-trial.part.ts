import { definePart } from '@coffer/core-define-part';
import { policyTrialPaths } from './policy-trial.path.ts';
import { PolicyTrial } from './policy-trial.ts';

/** Tells what a change of a policy would do. */
export const policyTrials = definePart({
  name: 'policyTrials',
  needs: ['tokens', 'policies', 'identity', 'router', 'namespaces'],
  create: (deps) => new PolicyTrial(deps),
  paths: policyTrialPaths,
});
