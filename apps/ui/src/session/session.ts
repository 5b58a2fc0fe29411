import type { UseQueryResult } from '@tanstack/react-query';
import { useQuery, useQueryClient } from '@tanstack/react-query';
import { useEffect } from 'react';
import { ApiError } from '../api/api-error.ts';
import { askData } from '../api/ask.ts';
import { denials } from '../api/call.ts';
import { signInNamespace } from '../api/namespace.ts';
import { forgetHalf, sessionHalf } from '../api/session-half.ts';
import { nowMs } from '../clock.ts';
import type { Data } from '@coffer/api-types';

/** The person who is signed in, as the server tells it; the token itself never comes here. */
export type Session = Partial<Token> &
  Pick<Token, 'accessor' | 'display_name' | 'entity_id' | 'expire_time' | 'policies' | 'meta' | 'path'>;

type Token = Data<'GET auth/token/lookup-self'>;

/** A session whose policies do not even let it see itself. */
const UNKNOWN: Session = {
  accessor: '',
  display_name: 'unknown',
  entity_id: '',
  expire_time: null,
  policies: [],
  meta: null,
  path: '',
};

/** The server tells more of a mount to who has a good token. */
async function isKnown(signal: AbortSignal): Promise<boolean> {
  const tables = await askData('GET sys/internal/ui/mounts', {}, { signal, namespace: signInNamespace() });
  return Object.values(tables).some((mounts) => Object.values(mounts).some(({ accessor }) => accessor !== undefined));
}

/** @throws ApiError */
export async function readSession(signal: AbortSignal): Promise<Session | null> {
  const half = sessionHalf();
  // The server would refuse it, and each page that waits for a login would fill the audit log.
  if (half === '') return null;
  try {
    return await askData('GET auth/token/lookup-self', {}, { signal, namespace: signInNamespace() });
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 403) throw error;
    const known = await isKnown(signal).catch((refusal: unknown) => {
      if (refusal instanceof ApiError && refusal.status === 403) return false;
      throw refusal;
    });
    if (!known) forgetHalf(half);
    return known ? UNKNOWN : null;
  }
}

/** The session is looked at once in so many milliseconds, however much is refused. */
const LOOK_MS = 3000;

/** Looks whether the session still is, where something was refused. */
export function useRefusals(): void {
  const queries = useQueryClient();
  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined;
    const check = (): void => {
      timer = undefined;
      void queries.invalidateQueries({ queryKey: ['session'] }, { cancelRefetch: false });
    };
    const stop = denials.subscribe(() => {
      const state = queries.getQueryState(['session']);
      // There is no session, or the check itself was denied.
      if (!state?.data || state.fetchStatus === 'fetching') return;
      // A check that is too early waits: the session may have ended right after the last one.
      timer ??= setTimeout(check, state.dataUpdatedAt + LOOK_MS - nowMs());
    });
    return () => {
      stop();
      clearTimeout(timer);
    };
  }, [queries]);
}

/**
 * Null: nobody is signed in, or not any more.
 *
 * @param isOpen false while the node is sealed, and knows nobody: it is asked as soon as it opens
 */
export const useSession = (isOpen = true): UseQueryResult<Session | null> =>
  useQuery({
    queryKey: ['session'],
    queryFn: ({ signal }) => readSession(signal),
    enabled: isOpen,
    refetchInterval: 60_000,
  });
