import type { UseQueryResult } from '@tanstack/react-query';
import { useQuery } from '@tanstack/react-query';
import { ApiError } from '../api/api-error.ts';
import { isGranted } from '../api/capabilities.ts';
import { ask, askData, askNames } from '../api/ask.ts';
import { ago } from '../words/time.ts';

export const CONFIGURATIONS = 'sys/storage/raft/snapshot-auto/config';

/** `sys/storage/raft/snapshot-auto/status/NAME`. */
interface Status {
  readonly consecutive_errors: number;
  readonly last_snapshot_end: string | null;
  readonly last_snapshot_error: string;
  readonly last_snapshot_url: string;
  readonly next_snapshot_start: string | null;
  /** Of one that is being taken. */
  readonly snapshot_start: string | null;
}

/** `sys/storage/raft/snapshot-auto/config/NAME`. */
interface Configuration {
  /** In seconds. */
  readonly interval: number;
  readonly retain: number;
  readonly path_prefix: string;
}

export interface SnapshotStatus extends Status, Configuration {
  readonly name: string;
}

declare module '../api/ask.ts' {
  interface Answers {
    'LIST sys/storage/raft/snapshot-auto/config': { readonly data: { readonly keys: readonly string[] } };
    'GET sys/storage/raft/snapshot-auto/config/{name}': { readonly data: Configuration };
    'DELETE sys/storage/raft/snapshot-auto/config/{name}': undefined;
    'GET sys/storage/raft/snapshot-auto/status/{name}': { readonly data: Status };
  }
}

/** A new schedule takes its first one at once. */
const isUnderWay = ({ snapshot_start: start, last_snapshot_end: end, last_snapshot_error: error }: Status): boolean =>
  start !== null || (end === null && error === '');

/** How long between looks: shorter while a snapshot is being taken, in milliseconds. */
const [LOOK_MS, LOOK_SOON_MS] = [60_000, 3000];

/** How the automatic snapshots went; each was read back. Null for who may not ask, and where there is no Raft. */
export const useSnapshots = (): UseQueryResult<readonly SnapshotStatus[] | null> =>
  useQuery({
    queryKey: ['snapshots'],
    queryFn: async ({ signal, client }) => {
      if (!(await isGranted(client, 'list', `${CONFIGURATIONS}/`))) return null;
      try {
        const names = await askNames('LIST sys/storage/raft/snapshot-auto/config', {}, { signal });
        const read = async (name: string): Promise<SnapshotStatus> => ({
          ...(await askData('GET sys/storage/raft/snapshot-auto/config/{name}', { name }, { signal })),
          ...(await askData('GET sys/storage/raft/snapshot-auto/status/{name}', { name }, { signal })),
          name,
        });
        return await Promise.all(names.map(read));
      } catch (error) {
        if (error instanceof ApiError && [400, 403, 404].includes(error.status)) return null;
        throw error;
      }
    },
    refetchInterval: ({ state: { data } }) => (data === null ? false : data?.some(isUnderWay) ? LOOK_SOON_MS : LOOK_MS),
  });

/** @throws ApiError */
export const removeSchedule = (name: string): Promise<void> =>
  ask('DELETE sys/storage/raft/snapshot-auto/config/{name}', { name });

/** How the last snapshot of a schedule went, or how the present one goes. */
export function resultOf(status: Status): string {
  const { snapshot_start: start, last_snapshot_end: end, last_snapshot_error: error } = status;
  if (start !== null) return `in progress, started ${ago(start)}`;
  if (end === null) return error === '' ? 'none yet' : error;
  return error === '' ? `taken and verified ${ago(end)}` : `failed ${ago(end)}: ${error}`;
}
