import { definePart } from '@coffer/core-api';
import { controlGroupPaths } from './control-group.path.ts';
import type { ControlGroups } from './control-group.path.ts';
import type { WrappingService } from './wrapping-service.ts';

/** Lets requests through that others had to approve. */
export const controlGroups = definePart({
  name: 'controlGroups',
  needs: ['wrapping', 'tokens', 'identity', 'policies'],
  // The part that keeps answers is the one of this package.
  create: ({ wrapping, tokens, identity, policies }): ControlGroups => ({
    wrapping: wrapping as WrappingService,
    tokens,
    identity,
    policies,
  }),
  paths: controlGroupPaths,
});
