import { isPromise } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { DefinedIntent, LeaseEnd } from '@coffer/sdk';
import { OutsideWork, leaseEnd } from '@coffer/core-api';
import type { TokenEntry, WantedTerms } from '@coffer/core-api';
import type { Run } from './run.ts';
import { permitted } from './stages/judged-writes.ts';
import { refuseLeaseOfLastUse } from './stages/use.stage.ts';

/**
 * What a handler does outside of the store, once for the request. Only while it is served: somebody must answer for it.
 */
export function outside<D extends object, T>(
  run: Run,
  intent: DefinedIntent<never, D>,
  work: (begin: (data: D) => Promise<void>, signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const { route, request, serving } = run;
  if (!route || !serving) return Promise.reject(new RequestError('internal', 'only handlers do something outside'));
  if (run.declared?.onlyStores)
    return Promise.reject(
      new RequestError('internal', 'a handler that is declared `onlyStores` did something outside'),
    );
  run.outside ??= new OutsideWork(route.mount, route.mount.context.clock, request);
  return run.outside.do(intent, (begin, signal) => permitted(run, () => work(begin, signal)));
}

/** What goes on once the handler's transaction is over: what it did outside and did not commit is undone. */
export function endingOutside<T, U>(
  run: Run,
  serve: () => MaybePromise<T>,
  next: (answered: T) => MaybePromise<U>,
): MaybePromise<U> {
  const failed = (error: unknown): never => {
    run.outside?.end(false);
    throw error;
  };
  const done = (answered: T): MaybePromise<U> => {
    run.outside?.end(true);
    return next(answered);
  };
  let served: MaybePromise<T>;
  try {
    served = serve();
  } catch (error) {
    return failed(error);
  }
  return isPromise(served) ? served.then(done, failed) : done(served);
}

/**
 * When the lease of an answer with these terms will end. It counts from the moment in which the engine asks first.
 *
 * @throws RequestError `bad-request` where the token could keep no lease, `lease-quota-exceeded` where there are too
 *   many: before the engine makes anything
 */
export function leaseTerms(run: Run, terms: WantedTerms): LeaseEnd {
  const { route, token } = run;
  if (!route) throw new RequestError('unsupported-path');
  refuseLeaseOfLastUse(run);
  const { namespace, path } = run.request;
  run.services?.quotas.refuseKnownFull({ namespace, path, mountAccessor: route.mount.entry.accessor });
  const nowMs = (run.leaseFromMs ??= route.mount.context.clock.nowMs());
  return leaseEnd(route.mount, terms, { issuedMs: nowMs, nowMs, batchTokenExpiresMs: batchTokenEnd(token) });
}

const batchTokenEnd = (token: TokenEntry | undefined): number => (token?.type === 'batch' ? token.expiresMs : 0);
