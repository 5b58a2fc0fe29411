import { queryOptions, useQuery } from '@tanstack/react-query';
import type { QueryClient } from '@tanstack/react-query';
import { ApiError } from '../api/api-error.ts';
import type { Mount } from '../api/mounts.ts';
import { projectQuery } from '../projects/queries.ts';
import { declaredEnvironments, environmentsOf, projectOf } from './environments.ts';
import type { Environment } from './environments.ts';
import { NAMES_MAX, readFolder, searched } from './folders.ts';
import { END } from './rows-page.ts';
import type { Layout } from './rows-page.ts';

/** A folder whose names take more requests than this has no environments. */
const PAGES_MAX = 5;

/** The names in a folder that the token may know of, and whether these are all. */
async function topNames(client: QueryClient, mount: Mount, folder: string): Promise<[readonly string[], boolean]> {
  const first = await readFolder(client, mount, folder);
  const next = async (after: string): Promise<readonly string[]> => {
    if (!first.needsSearch) return (await readFolder(client, mount, folder, after)).names;
    const found = await searched(mount, '')(folder, after.endsWith('/') ? after + END : after, NAMES_MAX);
    return found.map(({ path }) => path.replace(/\/.*/s, '/'));
  };
  const names = new Set(first.names);
  for (let pages = 0, after = ''; pages < PAGES_MAX; pages++) {
    const page = await next(after);
    for (const name of page) names.add(name);
    if (page.length < NAMES_MAX) return [[...names], true];
    after = page.at(-1) ?? '';
  }
  return [[...names], false];
}

async function declaredIn(client: QueryClient, mount: Mount, folder: string): Promise<readonly Environment[] | null> {
  try {
    const project = await client.fetchQuery(projectQuery(folder.slice(0, -1)));
    return project?.mount === mount.path ? declaredEnvironments(project) : null;
  } catch (error) {
    // The project's page reports damaged settings, which must not hide its secrets.
    if (error instanceof ApiError && [400, 403].includes(error.status)) return null;
    throw error;
  }
}

/** The folder that may hold the environment of a path: that of a project, or else a guess. */
export function useProjectFolder(
  mount: Mount,
  path: string,
): { readonly folder: string | undefined; readonly isPending: boolean } {
  const top = path.slice(0, path.indexOf('/') + 1);
  const { data, isLoading } = useQuery({ ...projectQuery(top.slice(0, -1)), enabled: top !== '' });
  return { folder: data?.mount === mount.path ? top : projectOf(path), isPending: isLoading };
}

/** The environments and other folders in a folder. @param project with its slash */
export const layoutQuery = (mount: Mount, project = '') =>
  queryOptions({
    queryKey: ['layout', mount.path, project],
    staleTime: 60_000,
    queryFn: async ({ client }): Promise<Layout & { readonly folders: readonly string[] }> => {
      const [names, isComplete] = await topNames(client, mount, project);
      const environments = (await declaredIn(client, mount, project)) ?? (isComplete ? environmentsOf(names) : []);
      const others = names.filter((name) => !environments.some(({ folder }) => name === `${folder}/`));
      return {
        environments,
        // An environment's own secret lies beside its folder, so it is listed with the others.
        hasOthers: !isComplete || environments.length === 0 || others.length > 0,
        folders: others.filter((name) => name.endsWith('/')).sort(),
      };
    },
  });
