import type { QueryClient } from '@tanstack/react-query';
import { askData, askList } from '../../api/ask.ts';
import { readAccess } from '../../api/capabilities.ts';
import type { Condition } from '../../api/capabilities.ts';
import { keepsVersions } from '../../api/mounts.ts';
import type { Mount } from '../../api/mounts.ts';
import { dataPath, metadataPath } from '../../secrets/store.ts';
import type { Place } from '../../secrets/store.ts';
import { PAGE_SIZE } from './find-secrets.ts';

export interface SecretRow extends Place {
  readonly conditions: readonly Condition[];
  readonly hasMetadata: boolean;
}

const SHOWN_MAX = 8;
const CHECKED_MAX = 200;
const SCANS_MAX = 3;
const FOLDERS_MAX = 3;

export const fullPath = ({ mount, path }: Place): string => mount.path + path;
const scanPath = ({ path }: Mount): string => `${path}detailed-metadata/`;

/** The first of each mount, then the second of each, and so on. */
const interleaved = (places: readonly Place[]): readonly Place[] =>
  [...Map.groupBy(places, ({ mount }) => mount.path).values()]
    .flatMap((group) => [...group.entries()])
    .sort(([a], [b]) => a - b)
    .map(([, place]) => place);

/** Only a scan tells the age of many secrets in one request. Without it, the order stays. */
async function newestFirst(
  client: QueryClient,
  places: readonly Place[],
  signal: AbortSignal,
): Promise<readonly Place[]> {
  const mounts = [...new Map(places.map(({ mount }) => [mount.path, mount])).values()]
    .filter(keepsVersions)
    .slice(0, SCANS_MAX);
  const { mayAtOnce } = await readAccess(client, mounts.map(scanPath));
  const times = new Map<string, string | undefined>();
  for (const { path: kv } of mounts.filter((mount) => mayAtOnce(scanPath(mount), 'scan'))) {
    const { key_info: info = {} } = await askList(
      'SCAN {kv}/detailed-metadata/{path}',
      { kv, path: '', limit: PAGE_SIZE },
      { signal },
    );
    for (const [path, { updated_time: time }] of Object.entries(info)) times.set(kv + path, time);
  }
  const timeOf = (place: Place): string => times.get(fullPath(place)) ?? '';
  return places.toSorted((a, b) => timeOf(b).localeCompare(timeOf(a)));
}

const isExact = ({ path }: Place): boolean => !/(^|[*/])$|(^|\/)\+(\/|$)/.test(path);

/** The first secrets in the folders that rules name. A token may list far more than it may read. */
async function inOwnFolders(granted: readonly Place[], signal: AbortSignal): Promise<readonly Place[]> {
  const folders = granted.filter(({ path }) => path.includes('/')).slice(0, FOLDERS_MAX);
  const searches = folders.map(async ({ mount, path: pattern }) => {
    const folder = /^(?:[^/+]+\/)*/.exec(pattern)?.[0] ?? '';
    const text = pattern.slice(folder.length).replace(/^.*\+|\*$/g, '');
    const { keys } = await askData(
      'GET sys/secrets/search',
      { path: mount.path + folder, text, limit: SHOWN_MAX },
      { signal },
    );
    return keys.map((key) => ({ mount, path: key.slice(mount.path.length) }));
  });
  return (await Promise.all(searches)).flat();
}

/**
 * Chooses the secrets of the start page: from every mount, and readable ones before those that are only listed.
 *
 * @param granted the paths and patterns of rules. A search omits secrets whose read needs approval or MFA
 * @throws ApiError
 */
export async function chooseRows(
  client: QueryClient,
  found: readonly Place[],
  granted: readonly Place[],
  signal: AbortSignal,
): Promise<{ readonly rows: readonly SecretRow[]; readonly total: number }> {
  const own = found.length > CHECKED_MAX ? await inOwnFolders(granted, signal) : [];
  const known = new Map([...own, ...found].map((place) => [fullPath(place), place]));
  const unseen = granted.filter((place) => isExact(place) && !known.has(fullPath(place))).slice(0, CHECKED_MAX);
  const seen = interleaved(await newestFirst(client, [...known.values()], signal)).slice(0, CHECKED_MAX);
  const { may, mayAtOnce, requires } = await readAccess(
    client,
    [...seen, ...unseen].flatMap((place) => [dataPath(place), metadataPath(place)]),
  );
  const guarded = unseen.filter((place) => requires(dataPath(place), 'read').length > 0);
  const rank = (place: Place): number => (may(dataPath(place), 'read') ? 0 : 1);
  const rows = [...guarded, ...seen]
    .sort((a, b) => rank(a) - rank(b))
    .slice(0, SHOWN_MAX)
    .sort((a, b) => a.mount.path.localeCompare(b.mount.path))
    .map((place) => ({
      ...place,
      conditions: requires(dataPath(place), 'read'),
      hasMetadata: keepsVersions(place.mount) && mayAtOnce(metadataPath(place), 'read'),
    }));
  return { rows, total: known.size + guarded.length };
}
