import { queryOptions, useQueries } from '@tanstack/react-query';
import type { QueryClient } from '@tanstack/react-query';
import { ApiError } from '../api/api-error.ts';
import { askNames } from '../api/ask.ts';
import { keepsVersions } from '../api/mounts.ts';
import type { Mount } from '../api/mounts.ts';
import { accessTo, unlessDenied } from './access.ts';
import { listNames, listPath } from './folders.ts';
import { listedOf } from './grid.ts';
import type { Listed, SecretState } from './grid.ts';
import { END } from './rows-page.ts';
import { metadataPath, readMetadata } from './store.ts';
import type { Place } from './store.ts';

const folderOf = (path: string): string => path.slice(0, path.lastIndexOf('/') + 1);

/** A short page of a list that has the name, if it exists. `after` must have no slash, so a folder may come first. */
const pageAt = (name: string): { readonly after: string; readonly limit: number } => ({
  after: name.replace(/.$/su, (last) => String.fromCodePoint((last.codePointAt(0) ?? 1) - 1).replace('/', '.') + END),
  limit: 2,
});

/** Lists tell whether a secret exists and whether it is deleted, but not whether it is destroyed. */
async function stateByLists({ mount, path }: Place, isListed: boolean, signal: AbortSignal): Promise<SecretState> {
  const folder = folderOf(path);
  const name = path.slice(folder.length);
  if (!isListed && !(await listNames(mount, folder, pageAt(name), { signal })).includes(name)) return 'missing';
  if (!keepsVersions(mount)) return 'present';
  const fields = { kv: mount.path, path: folder, exclude_deleted: true, ...pageAt(name) };
  return (await askNames('LIST {kv}/metadata/{path}', fields, { signal })).includes(name) ? 'listed' : 'deleted';
}

async function byMetadata(place: Place, signal: AbortSignal): Promise<Listed> {
  try {
    return listedOf(place.path, await readMetadata(place, signal));
  } catch (error) {
    if (error instanceof ApiError && error.status === 404) return { ...listedOf(place.path), state: 'missing' };
    throw error;
  }
}

async function readCell(client: QueryClient, mount: Mount, known: Listed, signal: AbortSignal): Promise<Listed> {
  const place = { mount, path: known.path };
  const [folder, metadata] = await Promise.all([
    accessTo(client, listPath(mount, folderOf(known.path))),
    keepsVersions(mount) ? accessTo(client, metadataPath(place)) : undefined,
  ]);
  if (metadata?.mayAtOnce('read')) return (await unlessDenied(byMetadata(place, signal))) ?? known;
  if (!folder.mayAtOnce('list')) return known;
  const state = await unlessDenied(stateByLists(place, known.state === 'listed', signal));
  return { ...known, state: state ?? known.state };
}

/** Whether a list has left a secret's state open. */
export const isUncertain = ({ state }: Listed): boolean => state === 'listed' || state === 'unknown';

/** A secret's state, version and age, as far as the token may learn them without reading it. */
export const cellQuery = (mount: Mount, known: Listed) =>
  queryOptions({
    queryKey: ['listed', mount.path, 'cell', known.path, known.state],
    queryFn: ({ client, signal }) => readCell(client, mount, known, signal),
    staleTime: 60_000,
    refetchOnWindowFocus: false,
  });

/** By path, with what the lists left open. Takes a request for each such secret. Those still loading are absent. */
export function useCells(mount: Mount, secrets: readonly Listed[]): ReadonlyMap<string, Listed> {
  const uncertain = secrets.filter(isUncertain);
  const results = useQueries({ queries: uncertain.map((each) => cellQuery(mount, each)) });
  const loaded = results.flatMap(({ data, isError }, at) => (isError ? uncertain[at] : data) ?? []);
  return new Map([...secrets.filter((each) => !isUncertain(each)), ...loaded].map((each) => [each.path, each]));
}
