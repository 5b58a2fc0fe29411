import type { UseQueryResult } from '@tanstack/react-query';
import { queryOptions, useQuery } from '@tanstack/react-query';
import { askData, askText } from '../api/ask.ts';
import { CHANGED_WITH_MOUNTS, servingType } from '../api/mounts.ts';
import type { ApiDocument } from './api-document.ts';

/** The API of one mount. @param mount `database/`, `auth/userpass/` or `sys/` */
export const apiDocumentQuery = (mount: string) =>
  queryOptions({
    queryKey: ['api', mount],
    queryFn: async ({ signal }) =>
      JSON.parse(await askText('GET sys/internal/specs/openapi', { mount }, { signal })) as ApiDocument,
    staleTime: 300_000,
    ...CHANGED_WITH_MOUNTS,
  });

export const useApiDocument = (mount: string): UseQueryResult<ApiDocument> => useQuery(apiDocumentQuery(mount));

/** A secrets engine or a login. */
export interface AnyMount {
  /** `database/`, or `auth/userpass/`. */
  readonly path: string;
  readonly type: string;
  readonly description: string;
}

export const allMountsQuery = queryOptions({
  queryKey: ['mounts', 'all'],
  queryFn: async ({ signal }) => {
    const { secret, auth } = await askData('GET sys/internal/ui/mounts', {}, { signal });
    const named = (prefix: string, mounts: typeof auth): AnyMount[] =>
      Object.entries(mounts).map(([path, mount]) => ({
        path: prefix + path,
        type: servingType(mount),
        description: mount.description,
      }));
    return [...named('', secret), ...named('auth/', auth)];
  },
});

export const useAllMounts = (): UseQueryResult<readonly AnyMount[]> => useQuery(allMountsQuery);
