import { definePart } from '@coffer/core-define-part';
import { ClientDirectory } from './client-directory.ts';

/** The users and roles of all auth methods, and their entities. */
export const clients = definePart({
  name: 'clients',
  needs: [],
  uses: ['mounts', 'namespaces', 'router'],
  create: (deps) => new ClientDirectory({ ...deps, log: deps.log.named('core').named('clients') }),
});
