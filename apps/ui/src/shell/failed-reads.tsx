import { useCallback, useSyncExternalStore } from 'react';
import type { ReactElement } from 'react';
import { notifyManager, useQueryClient } from '@tanstack/react-query';
import type { QueryFilters } from '@tanstack/react-query';
import { ApiError, sentenceOf } from '../api/api-error.ts';

/** Other client errors are responses that a screen expects, such as a denial or a missing object. */
const FAILED: QueryFilters = {
  type: 'active',
  predicate: ({ state: { error } }) => error instanceof ApiError && (error.isPassing || error.status === 500),
};

/** Reports any failed query of the page, so that a screen that ignores an error does not pass for empty. */
export function FailedReads(): ReactElement | null {
  const queries = useQueryClient();
  const cache = queries.getQueryCache();
  const subscribe = useCallback((notify: () => void) => cache.subscribe(notifyManager.batchCalls(notify)), [cache]);
  const error = useSyncExternalStore(subscribe, () => cache.findAll(FAILED)[0]?.state.error);
  if (!error) return null;
  return (
    <p className="trouble failed-reads" role="status">
      <b>Part of this page could not be loaded:</b> {sentenceOf(error)}{' '}
      <button type="button" className="link" onClick={() => void queries.refetchQueries(FAILED)}>
        Load it again
      </button>
    </p>
  );
}
