import { AsyncResource } from 'node:async_hooks';
import { AssertionFailure, currentSpan, isPromise, withSpan } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { mountScope } from '@coffer/sdk';
import type { MountContext } from '@coffer/sdk';
import type { LiveMount } from '@coffer/core-api';

type Worker = Pick<LiveMount, 'context' | 'partOfCore'>;

/** Runs code in the scope in which it was made. */
const nobody = new AsyncResource('core');
const scopes = new WeakMap<MountContext, AsyncResource>();

/**
 * Runs code of an engine. What it sets off (timers, sockets, promises that nobody waits for) is known as its mount's,
 * by `mountAtWork`.
 */
export function workFor<T>({ context, partOfCore }: Worker, work: () => T): T {
  if (partOfCore) return work();
  let scope = scopes.get(context);
  // Entering a scope that is there takes a tenth of the time that making one does.
  // It is kept, and must hold nothing of the request or task that happens to come first.
  if (!scope)
    scopes.set(
      context,
      (scope = nobody.runInAsyncScope(() => mountScope.run(context, () => new AsyncResource('mount')))),
    );
  // The scope has no span, so the request's span is carried into it.
  const span = currentSpan();
  return scope.runInAsyncScope(span ? () => withSpan(span, work) : work);
}

/**
 * As `workFor`, for what a request asks of an engine.
 *
 * @throws what the engine throws; for a broken rule another error, since only the core's end the process
 */
export function askEngine<T>(mount: Worker, work: () => MaybePromise<T>): MaybePromise<T> {
  if (mount.partOfCore) return work();
  try {
    const answer = workFor(mount, work);
    return isPromise(answer) ? answer.catch(contain) : answer;
  } catch (error) {
    return contain(error);
  }
}

function contain(error: unknown): never {
  if (error instanceof AssertionFailure) throw new Error('an internal assertion failed in an engine', { cause: error });
  throw error;
}

/** Runs code of the core that an engine called: what it sets off is the core's own. */
export const workForCore = <T>(work: () => T): T => nobody.runInAsyncScope(work);

/** The mount whose code set off what runs now; undefined for the core's own. */
export const mountAtWork = (): MountContext | undefined => mountScope.getStore();

/** After an error that nobody caught: Node would go on in the scope that it came from. */
export const leaveMount = (): void => mountScope.enterWith(undefined);
