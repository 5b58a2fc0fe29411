/*
 * The one rule for freshness: every write outdates every query. Those on the page are read again when the user's action
 * has ended, and the others when a screen next needs them. No screen names the queries that its writes affect.
 */
import { hashKey } from '@tanstack/react-query';
import type { Query, QueryClient, QueryKey } from '@tanstack/react-query';
import { ApiError } from './api-error.ts';
import { pageNamespace, signInNamespace } from './namespace.ts';
import { outdated } from './writes.ts';

/** Writes outside of an action share one refresh if they follow each other within this time. */
const BATCH_MS = 100;
/** A slow read must not keep a dialog open whose write has succeeded. */
const REFRESH_WAIT_MS_MAX = 2000;

/** The queries of the gates. They outlive a sign-in, which changes both namespaces. */
const GATE_QUERIES: readonly unknown[] = ['seal', 'session', 'replication', 'offered', 'wrapping'];

/** After these writes, the node serves nothing but its status, which the gates ask for. */
const CLOSES_NODE = /^sys\/(?:seal|replication\/[^/]+\/secondary\/enable)$/;

/** Keys each query by the namespaces that its requests go to, so that no namespace gets another's response. */
export const hashWithNamespace = (key: QueryKey): string =>
  hashKey(GATE_QUERIES.includes(key[0]) ? key : [pageNamespace(), signInNamespace(), ...key]);

/** Options for a costly query that only some writes can change. @param paths matches the paths of those writes */
export const changedOnlyBy = (paths: RegExp): { readonly meta: { readonly changedOnlyBy: RegExp } } => ({
  meta: { changedOnlyBy: paths },
});

function isChangedBy({ meta, queryKey }: Query, path: string | undefined): boolean {
  if (path === undefined) return true;
  if (CLOSES_NODE.test(path)) return ['seal', 'replication'].includes(String(queryKey[0]));
  const paths = meta?.changedOnlyBy;
  return !(paths instanceof RegExp) || paths.test(path);
}

/** A denied read is not repeated: each denial stands in the audit log, as if the user had tried it. */
const needsRefresh = ({ state: { isInvalidated, error } }: Query): boolean =>
  isInvalidated && !(error instanceof ApiError && error.status === 403);

/** It cancels no read, because queries await each other, and a cancellation would fail all that wait for it. */
const refresh = (queries: QueryClient): Promise<void> =>
  queries.refetchQueries({ type: 'active', predicate: needsRefresh }, { cancelRefetch: false });

let runningActions = 0;
let isRefreshDue = false;
let batchTimer: ReturnType<typeof setTimeout> | undefined;

function scheduleRefresh(queries: QueryClient): void {
  isRefreshDue = true;
  clearTimeout(batchTimer);
  batchTimer = setTimeout(() => {
    // The action refreshes when it ends: it may write again, or leave the page of an object that it has deleted.
    if (runningActions > 0) return;
    isRefreshDue = false;
    void refresh(queries);
  }, BATCH_MS);
}

/** Applies the rule to a client. @returns a function that ends this */
export function followWrites(queries: QueryClient): () => void {
  const outdate = (query: Query): void => {
    query.invalidate();
    scheduleRefresh(queries);
  };
  return outdated.subscribe(() => {
    const { path } = outdated.get();
    for (const query of queries.getQueryCache().findAll({ predicate: (each) => isChangedBy(each, path) })) {
      outdate(query);
      // A read that overlaps the write may still return the former state.
      const overlapping = query.state.fetchStatus === 'fetching' ? query.promise : undefined;
      if (overlapping) void Promise.allSettled([overlapping]).then(() => outdate(query));
    }
  });
}

/** Runs an action, and then waits briefly until the page shows its writes. @throws what `action` throws */
export async function refreshAfter<T>(queries: QueryClient, action: () => T | Promise<T>): Promise<T> {
  runningActions++;
  let result: T;
  try {
    result = await action();
  } finally {
    runningActions--;
    // After a failure, the refresh does not delay the error's message.
    if (isRefreshDue) scheduleRefresh(queries);
  }
  if (isRefreshDue) {
    isRefreshDue = false;
    clearTimeout(batchTimer);
    const { promise: deadline, resolve } = Promise.withResolvers();
    const timer = setTimeout(resolve, REFRESH_WAIT_MS_MAX);
    await Promise.race([refresh(queries), deadline]);
    clearTimeout(timer);
  }
  return result;
}
