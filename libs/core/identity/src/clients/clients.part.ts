import { definePart } from '@coffer/core-define-part';
import { ClientDirectory } from './client-directory.ts';
import { remainingAccess } from './remaining-access.ts';

/** The users and roles of all auth methods, and their entities. */
export const clients = definePart({
  name: 'clients',
  needs: [],
  uses: ['dependents', 'leases', 'mounts', 'namespaces', 'policies', 'router', 'tokens'],
  create: (deps) => new ClientDirectory({ ...deps, log: deps.log.named('core').named('clients') }),
  dependents: ({ deps }, search) => remainingAccess(deps, search),
});
