import { BarrierError } from '@coffer/barrier';
import { StorageError } from '@coffer/storage';
import { ForwardFailure } from './forward-failure.ts';

/** Nothing was written, and the request may go well on another node or in a moment. */
export function isRetryable(error: unknown): boolean {
  if (error instanceof ForwardFailure) return error.kind === 'unsent';
  if (error instanceof BarrierError) return false;
  return (
    error instanceof StorageError &&
    (error.code === 'not-active' || error.code === 'epoch-lost' || error.code === 'no-leader')
  );
}
