import { PolicyAuthorizer } from '@coffer/core-authorizer';
import { definePart } from '@coffer/core-define-part';

/** Decides whether a client may do something now. */
export const authorizer = definePart({
  name: 'authorizer',
  needs: [],
  uses: ['identity', 'namespaces', 'policies', 'router', 'tokens'],
  create: (deps) => new PolicyAuthorizer(deps),
  stop: (service) => service.stop(),
});
