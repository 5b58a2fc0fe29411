import { definePart } from '@coffer/core-define-part';
import { DERIVED, ROLLED_BACK } from '@coffer/sdk';
import { removePath } from './offboarding/remove.path.ts';
import { IncidentService } from './incident-service.ts';
import { incidentPaths } from './incidents.path.ts';

/** Incident response: what a leaked token did, and its revocation. Offboarding builds on it. */
export const incidents = definePart({
  name: 'incidents',
  needs: ['audit', 'clients', 'identity', 'leases', 'mounts', 'namespaces', 'router', 'tokens', 'wrapping'],
  uses: ['approvers', 'secretRotations', 'sync'],
  create: ({ log, ...deps }) => new IncidentService({ ...deps, log: log.named('incidents') }),
  start: (service) => service.start(),
  records: { 'core/incidents/guesses/': DERIVED },
  mountRecords: { 'exposed/': ROLLED_BACK, 'exposed-role/': ROLLED_BACK, 'removed-lease/': ROLLED_BACK },
  paths: [...incidentPaths, removePath],
});
