import type { QueryClient } from '@tanstack/react-query';
import { mountsQuery, keepsVersions, mountOf } from '../api/mounts.ts';
import { allMountsQuery, apiDocumentQuery } from '../engines/use-api-document.ts';
import { listNames } from '../secrets/folders.ts';

/** While more mounts match a text, only their names are offered. */
const DESCRIBED_MOUNTS_MAX = 8;

/**
 * The paths that begin with a text, as rules name them: those that the API has for this session, and names of secrets
 * that it may list.
 *
 * @throws ApiError
 */
export async function knownPaths(queries: QueryClient, begun: string): Promise<readonly string[]> {
  const all = await queries.fetchQuery({ ...allMountsQuery, staleTime: 30_000 });
  const mounts = all
    .map(({ path }) => path)
    .filter((path) => path.startsWith(begun) || begun.startsWith(path))
    .sort();
  if (mounts.length > DESCRIBED_MOUNTS_MAX) return mounts;
  const documents = await Promise.all(mounts.map((mount) => queries.fetchQuery(apiDocumentQuery(mount))));
  const declared = documents
    .flatMap(({ paths }) => Object.keys(paths))
    .map((path) =>
      path
        .slice(1)
        .replace(/\{[^}]+\}$/, '*')
        .replaceAll(/\{[^}]+\}/g, '+'),
    )
    .filter((path) => path.startsWith(begun));
  return [...new Set([...(await secretsIn(queries, begun)), ...declared])];
}

/** More names than somebody looks through. */
const NAMES_MAX = 1000;

/** `secret/data/shop/` and what is in it, for a text that goes on from there. */
async function secretsIn(queries: QueryClient, begun: string): Promise<readonly string[]> {
  const mount = mountOf(await queries.fetchQuery(mountsQuery), begun);
  if (mount?.type !== 'kv') return [];
  const kind = keepsVersions(mount) ? /^(?:data|metadata)\//.exec(begun.slice(mount.path.length))?.[0] : '';
  if (kind === undefined) return [];
  const root = mount.path + kind;
  const folder = begun.slice(root.length, begun.lastIndexOf('/') + 1);
  const names = await queries.fetchQuery({
    queryKey: ['folder', mount.path, folder],
    queryFn: ({ signal }) => listNames(mount, folder, { limit: NAMES_MAX }, { signal }),
    staleTime: 30_000,
  });
  return names.map((name) => root + folder + name).filter((path) => path.startsWith(begun));
}
