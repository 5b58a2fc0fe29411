import type { UseQueryResult } from '@tanstack/react-query';
import { queryOptions, useQuery } from '@tanstack/react-query';
import { askData } from './ask.ts';
import { changedOnlyBy } from './freshness.ts';
import type { Data } from '@coffer/api-types';

/** A secrets engine that the session may go to. */
export interface Mount {
  /** With a slash at its end. */
  readonly path: string;
  readonly type: string;
  readonly description: string;
  readonly options: Readonly<Record<string, string>> | null;
}

/** Mounts by their paths; logins are among `auth`. */
type Mounted = Data<'GET sys/internal/ui/mounts'>;

type MountInfo = Mounted['secret'][string];

/** The type that serves a mount, under whichever name it was enabled. */
export const servingType = (mount: MountInfo): string => mount.canonical_type ?? mount.type;

/** Options for a query of the mounts that the session sees, or of what they declare. */
export const CHANGED_WITH_MOUNTS = changedOnlyBy(
  /^(?:sys\/(?:mounts|auth|remount|plugins|polic|import|replication)|identity\/)/,
);

export const mountsQuery = queryOptions({
  queryKey: ['mounts'],
  queryFn: async ({ signal }): Promise<readonly Mount[]> => {
    const { secret } = await askData('GET sys/internal/ui/mounts', {}, { signal });
    return Object.entries(secret).map(([path, mount]) => ({ ...mount, path, type: servingType(mount) }));
  },
  staleTime: 30_000,
  ...CHANGED_WITH_MOUNTS,
});

export const useMounts = (): UseQueryResult<readonly Mount[]> => useQuery(mountsQuery);

/** Stores that keep versions: only they can be written without overwriting others. */
export const keepsVersions = ({ type, options }: Mount): boolean => type === 'kv' && options?.version === '2';

/** The mount that a path lies in, the longest one. */
export const mountOf = (mounts: readonly Mount[], path: string): Mount | undefined =>
  mounts.filter((mount) => path.startsWith(mount.path)).sort((a, b) => b.path.length - a.path.length)[0];
