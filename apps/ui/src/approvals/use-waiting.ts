import { useSyncExternalStore } from 'react';
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import type { UseQueryResult } from '@tanstack/react-query';
import { useLocation } from '@tanstack/react-router';
import { ApiError } from '../api/api-error.ts';
import { askList } from '../api/ask.ts';
import { useCapabilities } from '../api/capabilities.ts';
import { namespace, signInNamespace } from '../api/namespace.ts';
import { requestChanges } from '../api/own-requests.ts';
import { useSession } from '../session/session.ts';
import { needsAction, needsReview } from './request-text.ts';
import type { RequestSummary } from './request-text.ts';

export type { RequestSummary };

const GRANTING = ['sys/control-group/request', 'sys/control-group/authorize'];
const PENDING = 'sys/control-group/requests/';
/** These screens list outcomes too. There, the open requests are taken from the same list. */
const WITH_OUTCOMES = ['/', '/approvals'];
const REFRESH_MS = 30_000;

/** Whether the token may list its requests; undefined until that is known. */
export function useMayList(): boolean | undefined {
  const { mayAtOnce, known, error } = useCapabilities([...GRANTING, PENDING]);
  if (!known) return error ? false : undefined;
  // The default policy of the token's own namespace grants it, which the capabilities here do not show.
  if (namespace() !== signInNamespace()) return true;
  return mayAtOnce(PENDING, 'list') || GRANTING.some((path) => mayAtOnce(path, 'update'));
}

/** The requests that the user made or can approve, the latest first. */
export function useRequests(withClosed: boolean, enabled: boolean): UseQueryResult<readonly RequestSummary[]> {
  const changes = useSyncExternalStore(requestChanges.subscribe, requestChanges.get);
  return useQuery({
    queryKey: ['approvals', 'list', withClosed, changes],
    queryFn: async ({ signal }) => {
      const found = await askList('LIST sys/control-group/reviews', { include_closed: withClosed }, { signal });
      return Object.values(found.key_info ?? {}).sort((a, b) => b.creation_time.localeCompare(a.creation_time));
    },
    // Each denial would be audited.
    enabled: ({ state }) => enabled && !(state.error instanceof ApiError && state.error.status === 403),
    placeholderData: keepPreviousData,
    staleTime: withClosed ? 0 : REFRESH_MS,
    refetchInterval: REFRESH_MS,
  });
}

interface Waiting extends Readonly<Record<'toReview' | 'toActOn', readonly RequestSummary[] | undefined>> {
  readonly isPending: boolean;
  readonly error: Error | null;
}

/** The open requests that wait for the user's review, or for any action. Each is undefined if it is not known. */
export function useWaiting(): Waiting {
  // A token without an entity can neither request nor approve.
  const hasNoEntity = useSession().data?.entity_id === '';
  const mayList = useMayList();
  const withClosed = useLocation({ select: ({ pathname }) => WITH_OUTCOMES.includes(pathname) });
  const { data, error, isPending } = useRequests(withClosed, mayList === true && !hasNoEntity);
  const open = hasNoEntity ? [] : error ? undefined : data?.filter((one) => !one.outcome);
  return {
    isPending: isPending && mayList !== false && !hasNoEntity,
    error: hasNoEntity ? null : error,
    toReview: open?.filter(needsReview),
    toActOn: open?.filter(needsAction),
  };
}
