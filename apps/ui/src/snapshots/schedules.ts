import type { UseQueryResult } from '@tanstack/react-query';
import { queryOptions, useQuery } from '@tanstack/react-query';
import { ApiError } from '../api/api-error.ts';
import { lacks } from '../api/capabilities.ts';
import { ask, askData, askNames } from '../api/ask.ts';
import { ago } from '../words/time.ts';
import type { Data } from '@coffer/api-types';

export const CONFIGURATIONS = 'sys/storage/raft/snapshot-auto/config';

/** `sys/storage/raft/snapshot-auto/status/NAME`. */
type Status = Omit<Data<'GET sys/storage/raft/snapshot-auto/status/{name}'>, 'last_snapshot_start' | 'snapshot_url'>;

/** `sys/storage/raft/snapshot-auto/config/NAME`. */
type Configuration = Pick<
  Data<'GET sys/storage/raft/snapshot-auto/config/{name}'>,
  'interval' | 'retain' | 'path_prefix'
>;

export interface SnapshotStatus extends Status, Configuration {
  readonly name: string;
}

/** A listed schedule. What the token may not read is undefined. */
export interface Schedule {
  readonly name: string;
  readonly configuration: Configuration | undefined;
  readonly status: Status | undefined;
}

/** A new schedule takes its first one at once. */
const isUnderWay = ({ snapshot_start: start, last_snapshot_end: end, last_snapshot_error: error }: Status): boolean =>
  start !== null || (end === null && error === '');

/** How long between looks: shorter while a snapshot is being taken, in milliseconds. */
const [LOOK_MS, LOOK_SOON_MS] = [60_000, 3000];

const schedulesQuery = queryOptions({
  queryKey: ['snapshots'],
  queryFn: async ({ signal, client }) => {
    if (await lacks(client, `${CONFIGURATIONS}/`, 'list', 'sudo')) return null;
    try {
      const names = await askNames('LIST sys/storage/raft/snapshot-auto/config', {}, { signal });
      const read = async (name: string): Promise<Schedule> => ({
        name,
        configuration: (await lacks(client, `${CONFIGURATIONS}/${name}`, 'read', 'sudo'))
          ? undefined
          : await askData('GET sys/storage/raft/snapshot-auto/config/{name}', { name }, { signal }),
        status: (await lacks(client, `sys/storage/raft/snapshot-auto/status/${name}`, 'read', 'sudo'))
          ? undefined
          : await askData('GET sys/storage/raft/snapshot-auto/status/{name}', { name }, { signal }),
      });
      return await Promise.all(names.map(read));
    } catch (error) {
      if (error instanceof ApiError && [400, 403, 404].includes(error.status)) return null;
      throw error;
    }
  },
  refetchInterval: ({ state: { data } }) =>
    data === null ? false : data?.some(({ status }) => status && isUnderWay(status)) ? LOOK_SOON_MS : LOOK_MS,
});

/** Null for who may not list them, and where there is no Raft. */
export const useSchedules = (): UseQueryResult<readonly Schedule[] | null> => useQuery(schedulesQuery);

function ifComplete(schedules: readonly Schedule[] | null): readonly SnapshotStatus[] | null {
  const read = schedules?.flatMap(({ name, configuration, status }) =>
    configuration && status ? { ...configuration, ...status, name } : [],
  );
  return read && read.length === schedules?.length ? read : null;
}

/** How the automatic snapshots went; each was read back. Null unless that is known of all schedules. */
export const useSnapshots = (): UseQueryResult<readonly SnapshotStatus[] | null> =>
  useQuery({ ...schedulesQuery, select: ifComplete });

/** @throws ApiError */
export async function removeSchedule(name: string): Promise<void> {
  await ask('DELETE sys/storage/raft/snapshot-auto/config/{name}', { name });
}

/** How the last snapshot of a schedule went, or how the present one goes. */
export function resultOf(status: Status): string {
  const { snapshot_start: start, last_snapshot_end: end, last_snapshot_error: error } = status;
  if (start !== null) return `in progress, started ${ago(start)}`;
  if (end === null) return error === '' ? 'none yet' : error;
  return error === '' ? `taken and verified ${ago(end)}` : `failed ${ago(end)}: ${error}`;
}
