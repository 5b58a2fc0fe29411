import { infiniteQueryOptions, keepPreviousData, useInfiniteQuery } from '@tanstack/react-query';
import type { QueryClient } from '@tanstack/react-query';
import { useEffect, useMemo } from 'react';
import { askList } from '../api/ask.ts';
import type { Mount } from '../api/mounts.ts';
import { keepsVersions } from '../api/mounts.ts';
import { accessTo } from './access.ts';
import { readFolder, searched } from './folders.ts';
import { listedOf } from './grid.ts';
import type { Listed } from './grid.ts';
import { layoutQuery } from './layout.ts';
import { rowsPage } from './rows-page.ts';
import type { ListFolder, RowsPage } from './rows-page.ts';
import { walked } from './walk.ts';
import type { Data } from '@coffer/api-types';

type Told = Data<'SCAN {kv}/detailed-metadata/{path}'>;

/** The first page is soon there. */
const [FIRST_PAGE, NEXT_PAGES] = [100, 1000];
/** A store is read whole up to so many secrets. Of a larger one the page has what somebody scrolls to, or searches. */
const WHOLE_MAX = 5000;

/** Plain lists take a request for each folder. */
const WALKED_PAGE = 50;

/** With versions and their ages. */
const scanned =
  (mount: Mount, signal: AbortSignal): ListFolder =>
  async (folder, after, limit) => {
    const page = { path: folder, limit, ...(after === '' ? {} : { after }) };
    const told = keepsVersions(mount)
      ? askList('SCAN {kv}/detailed-metadata/{path}', { kv: mount.path, ...page }, { signal })
      : askList('SCAN {kv1}/{path}', { kv1: mount.path, ...page }, { signal });
    const { keys = [], key_info: info = {} }: Told = await told;
    return keys.map((key) => listedOf(key, info[key]));
  };

/** Which secrets of a mount are wanted. */
interface Scope {
  /** Only this folder, by its own environments. */
  readonly project?: string;
  /** Only this folder of each environment, and nothing outside them. */
  readonly within?: string;
  /** Part of their paths. */
  readonly text?: string;
  /** All of them, which without `scan` takes a search. */
  readonly isWhole?: boolean;
}

async function readPage(
  client: QueryClient,
  mount: Mount,
  scope: Scope,
  after: string,
  signal: AbortSignal,
): Promise<RowsPage> {
  const { project = '', within, text = '', isWhole } = scope;
  const layout = await client.fetchQuery(layoutQuery(mount, project));
  const environments = layout.environments.map((each) => ({
    ...each,
    folder: `${each.folder}/${within ?? ''}`.slice(0, -1),
  }));
  const hasOthers = layout.hasOthers && within === undefined;
  const root = (keepsVersions(mount) ? `${mount.path}detailed-metadata/` : mount.path) + project;
  const scans = [...environments.map(({ folder }) => `${root}${folder}/`), ...(hasOthers ? [root] : [])];
  // Most policies grant lists, and no scans.
  const isScanned =
    text === '' &&
    (await Promise.all(scans.map((path) => accessTo(client, path)))).every(({ mayAtOnce }) => mayAtOnce('scan'));
  const isWalked = !isScanned && text === '' && !isWhole;
  const search = searched(mount, text, signal);
  const walk = walked((folder, from) => {
    signal.throwIfAborted();
    return readFolder(client, mount, folder, from);
  }, search);
  const list = isScanned ? scanned(mount, signal) : isWalked ? walk : search;
  const limit = isWalked ? WALKED_PAGE : after === '' ? FIRST_PAGE : NEXT_PAGES;
  const page = await rowsPage(
    (folder, ...range) => list(project + folder, ...range),
    { environments, hasOthers },
    after,
    limit,
  );
  // Without versions, a secret that is listed can be read.
  const known = keepsVersions(mount) ? {} : ({ state: 'present' } as const);
  return { ...page, listed: page.listed.map((each) => ({ ...each, ...known, path: project + each.path })) };
}

/** The secrets of a store, page after page. */
export const listedQuery = (mount: Mount | undefined, scope: Scope = {}) =>
  infiniteQueryOptions({
    queryKey: ['listed', mount?.path, { project: '', text: '', isWhole: false, ...scope }],
    enabled: mount !== undefined,
    initialPageParam: '',
    queryFn: async ({ pageParam: after, signal, client }): Promise<RowsPage> =>
      mount ? readPage(client, mount, scope, after, signal) : { listed: [], after: undefined },
    getNextPageParam: ({ after }: RowsPage) => after,
    // A search that is repeated goes to the server again.
    staleTime: scope.text ? 0 : 60_000,
    refetchOnWindowFocus: false,
  });

export interface ListedSecrets {
  readonly listed: readonly Listed[];
  readonly isPending: boolean;
  /** There are more. */
  readonly isPartial: boolean;
  /** The store is too large to be read whole: `more` reads on. */
  readonly isLarge: boolean;
  readonly more: () => void;
  readonly error: unknown;
  readonly retry: () => unknown;
}

const NONE: readonly Listed[] = [];

interface Pages extends ListedSecrets {
  /** An answer is on its way. */
  readonly isFetching: boolean;
  /** It takes more than one page. */
  readonly isPaged: boolean;
}

/** @param mount undefined: nothing is requested */
export function usePages(mount: Mount | undefined, scope: Scope): Pages {
  const query = useInfiniteQuery({
    ...listedQuery(mount, scope),
    // The answer before stays until there is a new one; the question before is given up.
    ...(mount && scope.text ? { placeholderData: keepPreviousData } : {}),
  });
  const { data, error, isPending, hasNextPage, isFetching, fetchNextPage, refetch } = query;
  const listed = useMemo(() => data?.pages.flatMap((page) => page.listed) ?? NONE, [data]);
  const isLarge = hasNextPage && listed.length >= WHOLE_MAX;
  const more = (): void => {
    if (hasNextPage && !isFetching && !error) void fetchNextPage();
  };
  useEffect(() => {
    if (scope.isWhole && !isLarge) more();
  });
  const isPaged = data?.pages[0]?.after !== undefined;
  return { listed, isPending, isPartial: hasNextPage, isLarge, isPaged, more, error, retry: refetch, isFetching };
}

/**
 * The secrets of a store that the session may know of: all of a usual one, the first of a large one. Without `scan`,
 * `useCells` adds their versions.
 *
 * @param isWhole false: one page will do, which needs no search
 */
export const useListed = (mount: Mount | undefined, isWhole = true): ListedSecrets => usePages(mount, { isWhole });
