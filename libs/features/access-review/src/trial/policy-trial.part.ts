import { definePart } from '@coffer/core-define-part';
import { idleLogins } from './idle-logins.ts';
import { policyTrialPaths } from './policy-trial.path.ts';
import { PolicyTrial } from './policy-trial.ts';

/** Tells what a change of a policy would do. */
export const policyTrials = definePart({
  name: 'policyTrials',
  needs: ['tokens', 'policies', 'identity', 'router', 'namespaces', 'authorizer'],
  uses: ['clients', 'mfa'],
  create: (deps) => new PolicyTrial({ ...deps, idleLogins: (search) => idleLogins(deps, search) }),
  paths: policyTrialPaths,
});
