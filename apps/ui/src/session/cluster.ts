import type { UseQueryResult } from '@tanstack/react-query';
import { useQuery } from '@tanstack/react-query';
import { ApiError } from '../api/api-error.ts';
import { ask, askData } from '../api/ask.ts';
import { isGranted } from '../api/capabilities.ts';
import { signInNamespace } from '../api/namespace.ts';

/** `sys/seal-status`, which anybody may ask. */
export interface SealStatus {
  readonly initialized: boolean;
  readonly sealed: boolean;
  /** Shares that open it, and shares that there are. */
  readonly t: number;
  readonly n: number;
  readonly progress: number;
  readonly version: string;
  readonly type: string;
  /** Whether key services unseal it, and people have recovery keys. */
  readonly recovery_seal: boolean;
  readonly cluster_name?: string;
  readonly storage_type: string;
}

declare module '../api/ask.ts' {
  interface Answers {
    'GET sys/seal-status': SealStatus;
    'POST sys/unseal': SealStatus;
    'GET sys/storage/raft/autopilot/state': { readonly data: RaftState };
  }
}

/** How this very node is; asked every five seconds. */
export const useSeal = (): UseQueryResult<SealStatus> =>
  useQuery({
    queryKey: ['seal'],
    queryFn: ({ signal }) => ask('GET sys/seal-status', {}, { signal, namespace: signInNamespace() }),
    refetchInterval: 5000,
    retry: false,
  });

export interface RaftServer {
  readonly id: string;
  readonly name: string;
  readonly healthy: boolean;
  readonly last_contact: string;
  readonly last_index: number;
  readonly status: string;
  readonly node_status: string;
  readonly version: string;
  readonly stable_since: string;
}

/** `sys/storage/raft/autopilot/state`. */
export interface RaftState {
  readonly healthy: boolean;
  readonly failure_tolerance: number;
  readonly leader: string;
  readonly servers: Readonly<Record<string, RaftServer>>;
}

const RAFT_STATE = 'sys/storage/raft/autopilot/state';

/** All members, as the active node finds them. Undefined for who may not ask, and where there is no Raft. */
export const useRaft = (): UseQueryResult<RaftState | null> =>
  useQuery({
    queryKey: ['raft'],
    queryFn: async ({ signal, client }) => {
      if (!(await isGranted(client, 'read', RAFT_STATE))) return null;
      try {
        return await askData('GET sys/storage/raft/autopilot/state', {}, { signal });
      } catch (error) {
        if (error instanceof ApiError && [400, 403, 404].includes(error.status)) return null;
        throw error;
      }
    },
    // A refusal stays one.
    refetchInterval: ({ state }) => (state.data === null ? false : 5000),
  });

/** The storage that runs: the type `file` is Raft with one node. */
export const storageOf = (seal: { readonly storage_type: string } | undefined): string | undefined =>
  seal?.storage_type === 'file' ? 'raft' : seal?.storage_type;
