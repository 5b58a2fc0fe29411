import { useSyncExternalStore } from 'react';
import { useQuery } from '@tanstack/react-query';
import { ApiError, sentenceOf } from '../../api/api-error.ts';
import { askData } from '../../api/ask.ts';
import { signInNamespace } from '../../api/namespace.ts';
import { ownRequests, requestChanges } from '../../api/own-requests.ts';
import type { OwnRequest } from '../../api/own-requests.ts';
import { entityLabel } from '../../words/entity.ts';

const POLL_MS = 3000;

interface RequestState {
  readonly isGone: boolean;
  /** Also if the status is unknown: the server decides. */
  readonly mayRun: boolean;
  readonly text: string;
}

export function useOwnRequests(): readonly OwnRequest[] {
  useSyncExternalStore(requestChanges.subscribe, requestChanges.get);
  return ownRequests();
}

/** Follows a request of this user. */
export function useRequestState(accessor: string): RequestState {
  const { data, error } = useQuery({
    queryKey: ['approvals', 'own', accessor],
    queryFn: ({ signal }) =>
      askData('POST sys/control-group/request', { accessor }, { signal, namespace: signInNamespace() }),
    refetchInterval: ({ state }) => (state.error ? false : POLL_MS),
  });
  if (error instanceof ApiError && error.status === 400)
    return { isGone: true, mayRun: false, text: 'Rejected, expired or already run.' };
  if (error) return { isGone: false, mayRun: true, text: `The status is unknown. ${sentenceOf(error)}` };
  if (!data) return { isGone: false, mayRun: false, text: 'Checking the status.' };
  const names = data.authorizations.map((one) => entityLabel(one.entity_name, one.entity_aliases)).join(', ');
  const text = data.approved ? `Approved by ${names}.` : `Waiting for approval.${names && ` So far: ${names}.`}`;
  return { isGone: false, mayRun: data.approved, text };
}
