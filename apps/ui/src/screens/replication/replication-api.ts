import { useQuery } from '@tanstack/react-query';
import type { UseQueryResult } from '@tanstack/react-query';
import { askData } from '../../api/ask.ts';

export const DR = 'sys/replication/dr';

/** Another cluster, as this one sees it. */
export interface Peer {
  readonly node_id: string;
  readonly cluster_address: string;
  readonly connection_status: string;
  readonly lag_seconds?: number;
  readonly lag_known?: boolean;
  readonly lag_bytes?: number;
  readonly max_staleness?: number;
}

export interface ReplicationStatus {
  readonly mode: 'disabled' | 'primary' | 'secondary';
  readonly state?: string;
  readonly paused?: string;
  readonly wait?: string;
  readonly strict?: boolean;
  readonly spool_bytes?: number;
  readonly spool_limit_bytes?: number;
  readonly secondaries?: readonly Peer[];
  readonly primaries?: readonly Peer[];
  readonly secondary_id?: string;
  readonly connection_state?: string;
  readonly lag_seconds?: number;
  readonly lag_known?: boolean;
  readonly conflicting_primaries?: readonly string[];
  readonly last_error?: string;
  readonly ready_to_promote?: boolean;
  readonly not_ready_reasons?: readonly string[];
  readonly fenced?: boolean;
  readonly diverged?: boolean;
  readonly serving?: boolean;
  readonly not_serving_reason?: string;
  readonly staleness_seconds?: number | null;
  readonly max_staleness?: number;
}

declare module '../../api/ask.ts' {
  interface Answers {
    'GET sys/replication/dr/status': { readonly data: ReplicationStatus };
    'POST sys/replication/dr/primary/enable': undefined;
    'POST sys/replication/dr/primary/secondary-token': {
      readonly wrap_info: { readonly token: string };
      readonly warnings: readonly string[] | null;
    };
    'POST sys/replication/dr/primary/revoke-secondary': undefined;
    'POST sys/replication/dr/secondary/enable': { readonly warnings: readonly string[] | null };
    'POST sys/replication/dr/secondary/promote': {
      readonly data: {
        readonly lossless: boolean;
        readonly data_age_seconds: number;
        readonly data_age_known?: boolean;
      };
    };
    'POST sys/replication/dr/primary/disable': undefined;
    'POST sys/replication/performance/primary/enable': undefined;
    'POST sys/replication/performance/primary/secondary-token': Answers['POST sys/replication/dr/primary/secondary-token'];
    'POST sys/replication/performance/secondary/enable': Answers['POST sys/replication/dr/secondary/enable'];
    'POST sys/replication/dr/resume': undefined;
  }
}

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
