import { definePart } from '@coffer/core-define-part';
import type { PathDeclaration } from '@coffer/sdk';
import { controlGroupPaths } from './control-group.path.ts';
import type { ControlGroups } from './control-group.path.ts';
import { pendingRequestsPath } from './pending-requests.path.ts';
import type { PendingRequestDeps } from './pending-requests.path.ts';
import { resolveRequestPaths } from './resolve-request.path.ts';
import type { WrappingService } from './wrapping-service.ts';

type Deps = ControlGroups & PendingRequestDeps;

const paths: readonly PathDeclaration<Deps>[] = [...controlGroupPaths, ...resolveRequestPaths, pendingRequestsPath];

/** Lets requests through that others had to approve. */
export const controlGroups = definePart({
  name: 'controlGroups',
  needs: ['wrapping', 'tokens', 'identity', 'authorizer'],
  uses: ['namespaces'],
  // The part that keeps answers is the one of this package.
  create: ({ wrapping, tokens, identity, authorizer, namespaces, barrier }): Deps => ({
    wrapping: wrapping as WrappingService,
    tokens,
    identity,
    authorizer,
    namespaces,
    backend: barrier,
  }),
  paths,
});
