import type { Finding, Owners } from '@coffer/core-api';
import { definePart } from '@coffer/core-define-part';
import { ownerOf } from './owner-of.ts';
import { pauseChecker, receiverOwnerOf } from './owner-pauses.ts';
import { OwnerRights } from './owner-rights.ts';
import { ownerLostAccess, pacedScan } from './owners.conditions.ts';

/** Records the owners of sync, webhooks and secret rotations, and checks that they still have the right. */
export const owners = definePart({
  name: 'owners',
  needs: ['authorizer', 'identity', 'mounts', 'router', 'tokens'],
  create: (deps): Owners & { readonly findings: () => Promise<readonly Finding[]> } => ({
    of: (context) => ownerOf(deps, context),
    ofReceiver: (context, object) => receiverOwnerOf(deps, context, object),
    pauseOf: pauseChecker(deps),
    rights: () => new OwnerRights(deps),
    findings: pacedScan(deps),
  }),
  conditions: [ownerLostAccess],
});
