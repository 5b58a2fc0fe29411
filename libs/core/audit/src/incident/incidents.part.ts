import { definePart } from '@coffer/core-define-part';
import { IncidentService } from './incident-service.ts';
import { incidentPaths } from './incidents.path.ts';

/** Incident response: what a leaked token did, and its revocation. */
export const incidents = definePart({
  name: 'incidents',
  needs: ['audit', 'identity', 'leases', 'mounts', 'namespaces', 'router', 'tokens'],
  uses: ['sync'],
  create: ({ log, ...deps }) => new IncidentService({ ...deps, log: log.named('incidents') }),
  start: (service) => service.start(),
  paths: incidentPaths,
});
