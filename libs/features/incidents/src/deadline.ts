import type { CoreRequestContext } from '@coffer/core-api';
import type { Clock } from '@coffer/kernel';

/** When a share of the request's remaining time is over, on the monotonic clock. */
export function deadlineAt(
  deps: { readonly clock: Clock; readonly context: CoreRequestContext },
  share: number,
): number {
  const nowMs = deps.clock.monotonicMs();
  return nowMs + (deps.context.request.deadlineMs - nowMs) * share;
}
