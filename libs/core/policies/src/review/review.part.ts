import { EXPENSIVE_WAITING } from '@coffer/core-api';
import { definePart } from '@coffer/core-define-part';
import { Semaphore } from '@coffer/kernel';
import { overloaded } from '@coffer/sdk';
import { reviewPaths } from './review.path.ts';
import type { AccessReview } from './review.path.ts';

/** Reports who can use a path, and what a client can reach. */
export const accessReview = definePart({
  name: 'accessReview',
  needs: ['authorizer', 'identity', 'namespaces', 'router', 'tokens'],
  uses: ['activity', 'auditUsage', 'clients', 'mfa', 'mounts', 'sync'],
  create: (deps): AccessReview => {
    const error = overloaded('another access review is in progress; try again');
    return { deps, reports: new Semaphore({ ...EXPENSIVE_WAITING, clock: deps.clock, error }) };
  },
  paths: reviewPaths,
});
