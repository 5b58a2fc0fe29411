import { definePart } from '@coffer/core-define-part';
import { AccessReview } from './access-review.ts';
import { reviewPaths } from './review.path.ts';

/** Reports who can use a path, and what a client can reach. */
export const accessReview = definePart({
  name: 'accessReview',
  needs: ['authorizer', 'identity', 'namespaces', 'router', 'tokens'],
  uses: ['activity', 'clients', 'mfa', 'mounts', 'sync', 'usage'],
  create: (deps) => new AccessReview(deps),
  paths: reviewPaths,
});
