import { BarrierError } from '@coffer/barrier';
import { StorageError } from '@coffer/storage';
import { ForwardFailure } from './forward-failure.ts';
import type { Unanswered } from './stage.ts';

/** Nothing was written, and the request may go well on another node or in a moment. */
export function isRetryable(error: unknown): boolean {
  if (error instanceof ForwardFailure) return error.kind === 'unsent';
  if (error instanceof BarrierError) return false;
  return (
    error instanceof StorageError &&
    (error.code === 'not-active' || error.code === 'epoch-lost' || error.code === 'no-leader')
  );
}

/**
 * Only the active node can do it: known before, or found when a read had something to write, or came to a value whose
 * key another configuration of the seal opens.
 */
export function belongsElsewhere(passage: Unanswered): boolean {
  if (passage.kind === 'forward') return true;
  if (passage.error instanceof BarrierError) return passage.error.code === 'unopened';
  return passage.error instanceof StorageError && passage.error.code === 'not-active';
}
