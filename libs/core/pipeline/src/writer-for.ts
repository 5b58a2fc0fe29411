import { effectOf } from '@coffer/core-authorizer';
import type { Writer } from '@coffer/core-authorizer';
import type { ServingRun } from './run.ts';

/** Describes a request to the guards of the transaction that it runs next. */
export const writerFor = ({ operation, path, request, token, permit, route, auth }: ServingRun): Writer => ({
  operation,
  effect: effectOf(path, operation),
  path,
  namespace: request.namespace,
  token,
  request,
  mount: route.mount,
  loginEntityId: auth?.entityId,
  isFollowUp: permit?.used ?? false,
});
