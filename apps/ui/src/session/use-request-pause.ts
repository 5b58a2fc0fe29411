import { useEffect } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import type { QueryClient } from '@tanstack/react-query';
import { areRequestsPaused, pauseIfEnded, pauseRequestsAtEnd, resumeRequests } from '../api/session-end.ts';

/** The queries that waited are cancelled first, so that their screens see no error. */
async function restartQueries(queries: QueryClient): Promise<void> {
  await queries.cancelQueries();
  resumeRequests();
  await queries.invalidateQueries();
}

/**
 * Keeps a page silent from the end of its session until its user has signed in again.
 *
 * @param person whose page is mounted, if any
 * @param signedInMs when the session was last read; undefined while there is none
 */
export function useRequestPause(person: string | undefined, signedInMs: number | undefined): void {
  const queries = useQueryClient();
  useEffect(() => {
    if (person === undefined) return undefined;
    return pauseRequestsAtEnd(() => queries.setQueryData(['session'], null));
  }, [person, queries]);
  useEffect(() => {
    if (signedInMs === undefined) pauseIfEnded();
    else if (areRequestsPaused()) void restartQueries(queries);
  }, [signedInMs, queries]);
}
