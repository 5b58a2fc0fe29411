import type { UseQueryResult } from '@tanstack/react-query';
import { useQuery } from '@tanstack/react-query';
import { ApiError } from '../api/api-error.ts';
import { ask, askData } from '../api/ask.ts';
import { isGranted } from '../api/capabilities.ts';
import { signInNamespace } from '../api/namespace.ts';
import type { Data, Responses } from '@coffer/api-types';

/** `sys/seal-status`, which anybody may ask. */
export type SealStatus = Responses['GET sys/seal-status'];

/** How this very node is; asked every five seconds. */
export const useSeal = (): UseQueryResult<SealStatus> =>
  useQuery({
    queryKey: ['seal'],
    queryFn: ({ signal }) => ask('GET sys/seal-status', {}, { signal, namespace: signInNamespace() }),
    refetchInterval: 5000,
    retry: false,
  });

export type RaftServer = RaftState['servers'][string];

/** `sys/storage/raft/autopilot/state`. */
export type RaftState = Data<'GET sys/storage/raft/autopilot/state'>;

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
