import { definePart } from '@coffer/core-define-part';
import { credentialMovesPath } from './credential-moves.path.ts';
import { policyHistoryPaths } from './history/policy-history.path.ts';
import { policyPaths } from './policies.path.ts';
import { PolicyService } from './policy-service.ts';
import { groupPolicyApplicationPath } from './group-policy-application.path.ts';
import { policyRecordKinds } from './record-kinds.ts';

/** What tokens may do. */
export const policies = definePart({
  name: 'policies',
  needs: ['router', 'identity'],
  uses: ['mfa', 'tokens'],
  create: (deps) => new PolicyService({ ...deps, backend: deps.barrier, protection: deps }),
  activate: (service) => service.ensureBuiltIn(),
  stop: (service) => service.close(),
  records: policyRecordKinds,
  paths: [...policyPaths, ...policyHistoryPaths, credentialMovesPath, groupPolicyApplicationPath],
});
