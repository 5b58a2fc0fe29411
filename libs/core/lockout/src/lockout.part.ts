import { definePart } from '@coffer/core-define-part';
import { lockedUserPaths } from './locked-users.path.ts';
import { LockoutService } from './lockout-service.ts';

/** Locks users out after failed logins. */
export const lockout = definePart({
  name: 'lockout',
  needs: [],
  create: ({ barrier, transactor, clock, settings }) =>
    new LockoutService({ backend: barrier, transactor, clock, ofNode: settings.userLockout }),
  paths: lockedUserPaths,
});
