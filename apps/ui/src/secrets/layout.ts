import { queryOptions } from '@tanstack/react-query';
import type { QueryClient } from '@tanstack/react-query';
import { askData, askNames } from '../api/ask.ts';
import { isGranted } from '../api/capabilities.ts';
import type { Mount } from '../api/mounts.ts';
import { keepsVersions } from '../api/mounts.ts';
import { environmentsOf } from './environments.ts';
import type { Layout } from './rows-page.ts';

/** The names in a folder of a store: '' or one with its slash. @throws ApiError */
export const listFolder = (
  mount: Mount,
  path: string,
  limit: number,
  signal: AbortSignal,
): Promise<readonly string[]> =>
  keepsVersions(mount)
    ? askNames('LIST {kv}/metadata/{path}', { kv: mount.path, path, limit }, { signal })
    : askNames('LIST {kv1}/{path}', { kv1: mount.path, path, limit }, { signal });

/** A store with more names than this at its top has no environments there. */
const TOP_MAX = 1000;

/** Names at the top of a store, those of folders with a slash; as far as they are known to who may not list them. */
async function topNames(
  client: QueryClient,
  mount: Mount,
  project: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const top = keepsVersions(mount) ? `${mount.path}metadata/` : mount.path;
  if (await isGranted(client, 'list', top + project)) return listFolder(mount, project, TOP_MAX, signal);
  const { keys } = await askData('GET sys/secrets/search', { path: mount.path + project, limit: TOP_MAX }, { signal });
  return keys.map((path) => path.slice(mount.path.length + project.length));
}

/** Which environments a store has. @param project the folder to look in, with its slash */
export const layoutQuery = (mount: Mount, project = '') =>
  queryOptions({
    queryKey: ['layout', mount.path, project],
    staleTime: 60_000,
    queryFn: async ({ signal, client }): Promise<Layout> => {
      const names = await topNames(client, mount, project, signal);
      const environments = names.length < TOP_MAX ? environmentsOf(names) : [];
      const isElsewhere = (name: string): boolean => !environments.some(({ folder }) => name.startsWith(`${folder}/`));
      return { environments, hasOthers: environments.length === 0 || names.some(isElsewhere) };
    },
  });
