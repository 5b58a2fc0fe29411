import { RequestError } from '@coffer/sdk';
import type { DefinedIntent, LeaseEnd } from '@coffer/sdk';
import { OutsideWork, leaseEnd } from '@coffer/core-engine-host';
import { heldError, isHeld } from '@coffer/core-records';
import type { TokenEntry } from '@coffer/core-api';
import type { WantedTerms } from '@coffer/core-engine-host';
import type { AtLeast, RoutedRun, ServingRun } from './run.ts';
import { permitted } from './stages/reauthorize.ts';
import { refuseLeaseOfLastUse } from './stages/use.stage.ts';

/**
 * What a handler does outside of the store, once for the request. Only while it is served: somebody must answer for it.
 */
export function outside<D extends object, T>(
  run: ServingRun,
  intent: DefinedIntent<never, D>,
  work: (begin: (data: D) => Promise<void>, signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const { route, request } = run;
  if (run.declared.onlyStores)
    return Promise.reject(
      new RequestError('internal', 'a handler that is declared `onlyStores` did something outside'),
    );
  // A login may ask its identity provider: that changes no credential of the source server.
  const isLogin = route.mount.entry.table === 'auth' && route.path?.unauthenticated;
  if (isHeld(route.mount) && !isLogin)
    return Promise.reject(heldError(route.mount.entry, 'create or change external credentials'));
  run.outside ??= new OutsideWork(route.mount, route.mount.context.clock, request);
  return run.outside.do(intent, (begin, signal) => permitted(run, () => work(begin, signal)));
}

/**
 * When the lease of an answer with these terms will end. It counts from the moment in which the engine asks first.
 *
 * @throws RequestError `bad-request` where the token could keep no lease, `lease-quota-exceeded` where there are too
 *   many: before the engine makes anything
 */
export function leaseTerms(run: AtLeast<RoutedRun>, terms: WantedTerms): LeaseEnd {
  const { route, token } = run;
  refuseLeaseOfLastUse(run);
  const { namespace, path } = run.request;
  run.services.quotas.refuseKnownFull({ namespace, path, mountAccessor: route.mount.entry.accessor });
  const nowMs = (run.leaseFromMs ??= route.mount.context.clock.nowMs());
  return leaseEnd(route.mount, terms, { issuedMs: nowMs, nowMs, batchTokenExpiresMs: batchTokenEnd(token) });
}

const batchTokenEnd = (token: TokenEntry | undefined): number => (token?.type === 'batch' ? token.expiresMs : 0);
