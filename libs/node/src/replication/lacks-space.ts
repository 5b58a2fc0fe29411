import type { Backend } from '@coffer/storage';

/**
 * Whether a secondary must pause. It applies batches in order, so it cannot leave growth out as its primary does.
 * Paused, it stays fit for promotion; on a full disk it would not. The first half of its reserve is for the
 * revocations and deletions of a primary that is nearly full too.
 */
export const lacksSpace = (backend: Pick<Backend, 'spaceShortage'>): boolean =>
  (backend.spaceShortage?.(0)?.reserveLeft ?? 1) < 1 / 2;
