import { definePart } from '@coffer/core-define-part';
import { LOGIN_LOCKS } from '@coffer/core-records';
import { ROLLED_BACK } from '@coffer/sdk';
import { lockedUserPaths } from './locked-users.path.ts';
import { LockoutService } from './lockout-service.ts';

/** Locks users out after failed logins. */
export const lockout = definePart({
  name: 'lockout',
  needs: [],
  create: ({ barrier, transactor, clock, settings }) =>
    new LockoutService({ backend: barrier, transactor, clock, ofNode: settings.userLockout }),
  records: { [LOGIN_LOCKS]: ROLLED_BACK },
  paths: lockedUserPaths,
});
