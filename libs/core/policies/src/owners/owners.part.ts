import type { Owners } from '@coffer/core-api';
import { definePart } from '@coffer/core-define-part';
import { ownerOf } from './owner-of.ts';

/** Who set up sync and webhooks. */
export const owners = definePart({
  name: 'owners',
  needs: ['router', 'tokens'],
  create: (deps): Owners => ({ of: (context) => ownerOf(deps, context) }),
});
