import type { Owners } from '@coffer/core-api';
import { definePart } from '@coffer/core-define-part';
import { ownerOf } from './owner-of.ts';
import { pauseChecker, pauseOf, receiverOwnerOf } from './owner-pauses.ts';
import { OwnerRights } from './owner-rights.ts';

/** Records who set up what goes on without a token, such as a webhook, and checks that they still have the right. */
export const owners = definePart({
  name: 'owners',
  needs: ['authorizer', 'identity', 'mounts', 'router', 'tokens'],
  create: (deps): Owners => ({
    of: (context) => ownerOf(deps, context),
    ofReceiver: (context, object) => receiverOwnerOf(deps, context, object),
    pauseOf: pauseChecker(deps),
    rights: () => {
      const rights = new OwnerRights(deps);
      return { lossOf: (object) => rights.lossOf(object), pauseOf: (object) => pauseOf(deps, rights, object) };
    },
  }),
});
