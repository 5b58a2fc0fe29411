import type { Clock, LogFields, MaybePromise } from '@coffer/kernel';
import { RequestError, noteDeadline } from '@coffer/sdk';
import type { LiveMount } from '@coffer/core-api';
import { workFor } from './mount-at-work.ts';

/** An engine took longer than it may. What it still does is not waited for. */
export class EngineOverdue extends Error {
  override readonly name = 'EngineOverdue';
}

/** Whether an error says nothing about one lease or effect, but that its service does not answer. */
export const isAway = (error: unknown): boolean =>
  error instanceof EngineOverdue || (error instanceof RequestError && error.code === 'outside-failed');

export interface EngineCall {
  /** As `EngineType` names it. */
  readonly hook: string;
  readonly limitMs: number;
  /** End the call before its time: the lead is lost, the mount ends. */
  readonly until?: readonly AbortSignal[];
}

/**
 * The one way in which the core calls an engine beside its handlers: in the scope of its mount and for a limited time.
 * The signal that `run` gets is aborted when the call is no longer waited for.
 *
 * @throws what the engine throws; EngineOverdue; the reason of a signal of `until`
 */
export function callEngine<T>(
  mount: Pick<LiveMount, 'context' | 'partOfCore'>,
  clock: Clock,
  { hook, limitMs, until = [] }: EngineCall,
  run: (signal: AbortSignal) => MaybePromise<T>,
): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = new AbortController();
    noteDeadline(abort.signal, clock.monotonicMs() + limitMs);
    const giveUp = (reason: unknown): void => {
      end();
      // First, so that the engine's own failure, which follows from the signal, comes too late.
      reject(reason as Error);
      abort.abort(reason);
    };
    const ended = (event: Event): void => giveUp((event.target as AbortSignal).reason);
    const cancel = clock.after(limitMs, () =>
      giveUp(new EngineOverdue(`${hook} took longer than ${String(limitMs / 1000)} s`)),
    );
    const end = (): void => {
      cancel();
      for (const signal of until) signal.removeEventListener('abort', ended);
    };
    const over = until.find(({ aborted }) => aborted);
    if (over) return giveUp(over.reason);
    for (const signal of until) signal.addEventListener('abort', ended, { once: true });
    void workFor(mount, async () => run(abort.signal))
      .then(resolve, reject)
      .finally(end);
  });
}

/** What a log says of a mount's failure. */
export const faultOf = (
  { prefix, entry }: Pick<LiveMount, 'prefix' | 'entry'>,
  hook: string,
  error: unknown,
): LogFields => ({
  path: prefix,
  type: entry.type,
  hook,
  error,
});
