import type { UseQueryResult } from '@tanstack/react-query';
import { useQuery } from '@tanstack/react-query';
import { ApiError } from '../api/api-error.ts';
import { askData } from '../api/ask.ts';
import { signInNamespace } from '../api/namespace.ts';
import { SessionEnded } from '../api/session-end.ts';
import { sessionHalf } from '../api/session-half.ts';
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

/** Returns null if nobody is signed in. @throws ApiError */
export async function readSession(signal: AbortSignal): Promise<Session | null> {
  // The server would refuse it, and each page that waits for a login would fill the audit log.
  if (sessionHalf() === '') return null;
  try {
    return await askData('GET auth/token/lookup-self', {}, { signal, namespace: signInNamespace() });
  } catch (error) {
    if (error instanceof SessionEnded) return null;
    if (error instanceof ApiError && error.status === 403) return UNKNOWN;
    throw error;
  }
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
