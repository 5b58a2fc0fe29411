import { definePart } from '@coffer/core-define-part';
import { ClientDirectory } from './client-directory.ts';
import { grantDependents } from './grant-dependents.ts';

/** The users and roles of all auth methods, and their entities. */
export const clients = definePart({
  name: 'clients',
  needs: [],
  uses: ['leases', 'mounts', 'namespaces', 'policies', 'router', 'tokens'],
  create: (deps) => new ClientDirectory({ ...deps, log: deps.log.named('core').named('clients') }),
  dependents: ({ deps }, search) => grantDependents(deps, search),
});
