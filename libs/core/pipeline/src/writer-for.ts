import { effectOf } from '@coffer/core-api';
import type { Writer } from '@coffer/core-api';
import type { ServingRun } from './run.ts';

/** Describes a request to the guards of the transaction that it runs next. */
export const writerFor = ({ operation, path, request, token, permit }: ServingRun): Writer => ({
  operation,
  effect: effectOf(path, operation),
  path,
  namespace: request.namespace,
  token,
  isFollowUp: permit?.used ?? false,
});
