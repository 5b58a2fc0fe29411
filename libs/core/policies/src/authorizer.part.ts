import { Authorizer, definePart } from '@coffer/core-api';

/** Decides whether a client may do something now. */
export const authorizer = definePart({
  name: 'authorizer',
  needs: [],
  uses: ['namespaces', 'policies', 'router', 'tokens'],
  create: (deps) => new Authorizer(deps),
  stop: (service) => service.stop(),
});
