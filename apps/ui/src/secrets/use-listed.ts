import { infiniteQueryOptions, keepPreviousData, useInfiniteQuery } from '@tanstack/react-query';
import { useEffect, useMemo } from 'react';
import { askData, askList } from '../api/ask.ts';
import { isGranted } from '../api/capabilities.ts';
import type { Mount } from '../api/mounts.ts';
import { keepsVersions } from '../api/mounts.ts';
import type { Listed } from './grid.ts';
import { layoutQuery } from './layout.ts';
import { rowsPage } from './rows-page.ts';
import type { Layout, ListFolder, RowsPage } from './rows-page.ts';
import { isGone } from './store.ts';
import type { Data } from '@coffer/api-types';

type KeyInfo = NonNullable<Told['key_info']>[string];

type Told = Data<'SCAN {kv}/detailed-metadata/{path}'>;

/** The first page is soon there. */
const [FIRST_PAGE, NEXT_PAGES] = [100, 1000];
/** A store is read whole up to so many secrets. Of a larger one the page has what somebody scrolls to, or searches. */
const WHOLE_MAX = 5000;

const listedOf = (path: string, info: KeyInfo = {}): Listed => {
  const version = info.current_version ?? 0;
  const newest = info.versions?.[String(version)];
  return {
    path,
    version,
    updated: info.updated_time ?? '',
    isDeleted: newest !== undefined && isGone(newest),
    owner: info.custom_metadata?.owner ?? '',
  };
};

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

/** What `scanned` asks for, as policies name it. */
const scannedFolders = (mount: Mount, project: string, { environments, hasOthers }: Layout): readonly string[] => {
  const root = (keepsVersions(mount) ? `${mount.path}detailed-metadata/` : mount.path) + project;
  return [...environments.map(({ folder }) => `${root}${folder}/`), ...(hasOthers ? [root] : [])];
};

/** Paths and owners alone: of what the session may list or read, whether or not it may scan. */
const searched =
  (mount: Mount, text: string, signal: AbortSignal): ListFolder =>
  async (folder, after, limit) => {
    const path = mount.path + folder;
    const asked = { path, text, limit, ...(after === '' ? {} : { after: path + after }) };
    const { keys, key_info: info = {} } = await askData('GET sys/secrets/search', asked, { signal });
    return keys.map((key) => listedOf(key.slice(path.length), { custom_metadata: info[key]?.custom_metadata ?? null }));
  };

/** The secrets of a store, page after page. @param text part of their paths; '' for all */
export const listedQuery = (mount: Mount | undefined, text = '', project = '') =>
  infiniteQueryOptions({
    queryKey: ['listed', mount?.path, text, project],
    enabled: mount !== undefined,
    initialPageParam: '',
    queryFn: async ({ pageParam: after, signal, client }): Promise<RowsPage> => {
      if (!mount) return { listed: [], after: undefined };
      const layout = await client.fetchQuery(layoutQuery(mount, project));
      const limit = after === '' ? FIRST_PAGE : NEXT_PAGES;
      // Most policies grant lists, and no scans.
      const isScanned = text === '' && (await isGranted(client, 'scan', ...scannedFolders(mount, project, layout)));
      const list = isScanned ? scanned(mount, signal) : searched(mount, text, signal);
      const page = await rowsPage((folder, ...range) => list(project + folder, ...range), layout, after, limit);
      return { ...page, listed: page.listed.map((each) => ({ ...each, path: project + each.path })) };
    },
    getNextPageParam: ({ after }: RowsPage) => after,
    staleTime: 60_000,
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
}

function usePages(mount: Mount | undefined, text: string, project: string): Pages {
  const query = useInfiniteQuery({
    ...listedQuery(mount, text, project),
    // The answer before stays until there is a new one; the question before is given up.
    ...(text === '' ? {} : { placeholderData: keepPreviousData }),
  });
  const { data, error, isPending, hasNextPage, isFetching, fetchNextPage, refetch } = query;
  const listed = useMemo(() => data?.pages.flatMap((page) => page.listed) ?? NONE, [data]);
  return {
    listed,
    isPending,
    isPartial: hasNextPage,
    isLarge: hasNextPage && listed.length >= WHOLE_MAX,
    more: () => {
      if (hasNextPage && !isFetching && !error) void fetchNextPage();
    },
    error,
    retry: refetch,
    isFetching,
  };
}

/**
 * The secrets of a store that the session may know of: all of a usual one, the first of a large one.
 *
 * @param isWhole false: one page will do
 * @param project only this folder, by its own environments
 */
export function useListed(mount: Mount | undefined, isWhole = true, project = ''): ListedSecrets {
  const pages = usePages(mount, '', project);
  const { isPartial, isLarge, more } = pages;
  useEffect(() => {
    if (isWhole && isPartial && !isLarge) more();
  });
  return pages;
}

/** Those whose path holds a text, as the server finds them. @param text '' for none */
export const useSearched = (mount: Mount, text: string, project = ''): Pages =>
  usePages(text === '' ? undefined : mount, text, project);
