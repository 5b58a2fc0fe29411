import type { QueryClient } from '@tanstack/react-query';
import { askData, askNames } from '../api/ask.ts';
import { keepsVersions } from '../api/mounts.ts';
import type { Mount } from '../api/mounts.ts';
import { accessTo, unlessDenied } from './access.ts';
import { namedBelow, rulePrefix, rulesQuery } from './granted.ts';
import { listedOf } from './grid.ts';
import type { ListFolder } from './rows-page.ts';

/** Names in one response. */
export const NAMES_MAX = 200;

/** Some names in a folder. Those of folders end with a slash. */
export interface FolderPage {
  readonly names: readonly string[];
  readonly hasMore: boolean;
  /** The token may not list the folder, and may see secrets in it that only a search finds. */
  readonly needsSearch: boolean;
}

const BACKGROUND = { isBackground: true } as const;

/** The API path that lists a folder. */
export const listPath = (mount: Mount, folder: string): string =>
  `${mount.path}${keepsVersions(mount) ? 'metadata/' : ''}${folder}`;

/** @param path '' or a folder with its slash @throws ApiError */
export const listNames = (
  mount: Mount,
  path: string,
  page: { readonly limit: number; readonly after?: string },
  options: Partial<typeof BACKGROUND> | { readonly signal: AbortSignal } = BACKGROUND,
): Promise<readonly string[]> =>
  keepsVersions(mount)
    ? askNames('LIST {kv}/metadata/{path}', { kv: mount.path, path, ...page }, options)
    : askNames('LIST {kv1}/{path}', { kv1: mount.path, path, ...page }, options);

/** The subfolders that the token's rules name: a policy for `shop/*` seldom grants a list of the mount. */
async function fromRules(client: QueryClient, mount: Mount, folder: string, after: string): Promise<FolderPage> {
  const wasDenied = client.getQueryState(rulesQuery.queryKey)?.status === 'error';
  const rules = wasDenied ? undefined : await unlessDenied(client.fetchQuery(rulesQuery));
  if (!rules) return { names: [], hasMore: false, needsSearch: true };
  const paths = (keepsVersions(mount) ? ['metadata/', 'data/'] : ['']).map((kind) => mount.path + kind + folder);
  const all = paths.flatMap((path) => namedBelow(rules, rulePrefix(rules) + path));
  // Beside `shop/*`, policies often grant `list` on `shop`, and mean the folder.
  const named = all.filter(
    ({ name, capabilities }) => !capabilities.includes('list') || !all.some((other) => other.name === `${name}/`),
  );
  const isFolder = (name: string): boolean => name.endsWith('/') && name !== '+/';
  // Whether a rule for the whole folder decides, or is overridden, is for the server to say.
  const inside = await Promise.all(paths.map((path) => accessTo(client, `${path}*`)));
  return {
    names: [...new Set(named.map(({ name }) => name))].filter((name) => isFolder(name) && name > after).sort(),
    hasMore: false,
    needsSearch:
      inside.some(({ mayAtOnce }) => mayAtOnce('read') || mayAtOnce('list')) ||
      named.some(
        ({ name, capabilities }) =>
          name !== '*' && !isFolder(name) && capabilities.some((each) => each === 'read' || each === 'list'),
      ),
  };
}

/** The next names in a folder, without a request that the policies deny. @throws ApiError */
export const readFolder = (client: QueryClient, mount: Mount, folder: string, after = ''): Promise<FolderPage> =>
  client.fetchQuery({
    queryKey: ['listed', mount.path, 'folder', folder, after],
    staleTime: 30_000,
    // The query that needs it is retried.
    retry: false,
    queryFn: async (): Promise<FolderPage> => {
      const { mayAtOnce } = await accessTo(client, listPath(mount, folder));
      const page = { limit: NAMES_MAX, ...(after === '' ? {} : { after }) };
      const names = mayAtOnce('list') ? await unlessDenied(listNames(mount, folder, page)) : undefined;
      if (!names) return fromRules(client, mount, folder, after);
      return { names, hasMore: names.length >= NAMES_MAX, needsSearch: false };
    },
  });

/** Paths and owners of what the token may list or read. */
export const searched =
  (mount: Mount, text: string, signal?: AbortSignal): ListFolder =>
  async (folder, after, limit) => {
    const path = mount.path + folder;
    const asked = { path, text, limit, ...(after === '' ? {} : { after: path + after }) };
    const found = await askData('GET sys/secrets/search', asked, signal ? { signal } : BACKGROUND);
    return found.keys.map((key) =>
      listedOf(key.slice(path.length), { custom_metadata: found.key_info?.[key]?.custom_metadata ?? null }),
    );
  };
