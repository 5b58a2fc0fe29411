import { effectOf } from '@coffer/core-authorizer';
import type { Writer } from '@coffer/core-authorizer';
import { isServing } from './run.ts';
import type { RoutedRun } from './run.ts';

/** Describes a request to the guards of the transaction that it runs next. */
export function writerFor(run: RoutedRun): Writer {
  const { operation, path, request, token, route } = run;
  return {
    operation,
    effect: effectOf(path, operation),
    path,
    namespace: request.namespace,
    token,
    request,
    mount: route.mount,
    entityId: run.auth?.entityId || run.principal?.entity.id,
    isFollowUp: isServing(run) && run.reauthorization.hasWritten,
  };
}
