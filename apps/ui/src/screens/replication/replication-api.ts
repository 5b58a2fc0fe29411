import { useQuery } from '@tanstack/react-query';
import type { UseQueryResult } from '@tanstack/react-query';
import { askData } from '../../api/ask.ts';
import type { Data } from '@coffer/api-types';

export const DR = 'sys/replication/dr';

/** Another cluster, as this one sees it. */
export type Peer = NonNullable<ReplicationStatus['secondaries']>[number];

export type ReplicationStatus = Data<'GET sys/replication/dr/status'>;

const POLL_MS = 3000;

/** Needs no token. It is polled only where replication is enabled. */
export const useReplication = (enabled = true): UseQueryResult<ReplicationStatus> =>
  useQuery({
    queryKey: ['replication'],
    queryFn: ({ signal }) => askData('GET sys/replication/dr/status', {}, { signal, namespace: '' }),
    refetchInterval: ({ state }) => (state.data && state.data.mode !== 'disabled' ? POLL_MS : false),
    retry: false,
    enabled,
  });

export const lagText = (seconds: number | undefined, isKnown = true): string =>
  seconds === undefined || !isKnown ? 'unknown' : `${seconds.toFixed(1)} s`;
