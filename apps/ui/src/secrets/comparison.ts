import type { QueryClient } from '@tanstack/react-query';
import { compareSecrets } from '@coffer/secret-files';
import type { ComparedKey, Contents } from '@coffer/secret-files';
import { ApiError } from '../api/api-error.ts';
import { keepsVersions } from '../api/mounts.ts';
import type { Mount } from '../api/mounts.ts';
import { accessTo, unlessDenied } from './access.ts';
import type { PathAccess } from './access.ts';
import { cellQuery } from './cells.ts';
import type { Environment } from './environments.ts';
import { isLacking, unknownAt } from './grid.ts';
import { FOR_DISPLAY, dataPath, deletedVersionOf, readLatest, readOutline, subkeysPath } from './store.ts';
import type { Place } from './store.ts';

/** A secret in one environment, when it was compared. */
export interface Side {
  readonly environment: Environment;
  readonly place: Place;
  /** To its data. */
  readonly access: PathAccess;
  /** The part that could be read. `absent`: it does not exist, or its latest version is deleted. */
  readonly seen: 'values' | 'keys' | 'absent' | 'nothing';
  /** The latest; 0 if there is none, and undefined if it is unknown. */
  readonly version: number | undefined;
}

/** A secret's keys by environment. It holds no value, and no hash of one. */
export interface Comparison {
  readonly sides: readonly Side[];
  readonly keys: readonly ComparedKey[];
}

type Found = Pick<Side, 'seen' | 'version'> & { readonly contents: Contents };

/** `keys`: values are read only without access to `subkeys`. `prompt`: also if that needs approval or MFA. */
type Wanted = 'keys' | 'values' | 'prompt';

const absent = (version: number | undefined): Found => ({ seen: 'absent', version, contents: { keys: [] } });

async function readContents(client: QueryClient, place: Place, wanted: Wanted): Promise<Found | undefined> {
  const [data, subkeys] = await Promise.all([
    accessTo(client, dataPath(place)),
    keepsVersions(place.mount) ? accessTo(client, subkeysPath(place)) : undefined,
  ]);
  const mayOutline = subkeys?.mayAtOnce('read') === true;
  try {
    if (wanted === 'prompt' || (data.mayAtOnce('read') && (wanted === 'values' || !mayOutline))) {
      const { values, version } = await readLatest(place, wanted === 'prompt' ? FOR_DISPLAY : { isBackground: true });
      return { seen: 'values', version, contents: { values } };
    }
    if (!mayOutline) return undefined;
    const { names, version } = await readOutline(place);
    return { seen: 'keys', version, contents: { keys: names } };
  } catch (error) {
    if (error instanceof ApiError && error.status === 404) return absent(deletedVersionOf(error) ?? 0);
    throw error;
  }
}

async function readState(client: QueryClient, { mount, path }: Place): Promise<Found> {
  const cell = await client.fetchQuery({ ...cellQuery(mount, unknownAt(path)), staleTime: 0, retry: false });
  const version = cell.version > 0 || cell.state === 'missing' ? cell.version : undefined;
  return isLacking(cell) ? absent(version) : { seen: 'nothing', version, contents: undefined };
}

/**
 * Reads a secret in each environment, as far as the token may, and discards the values.
 *
 * @param prompted the folders of the environments for which the user wants to pass approval or MFA
 * @throws ApiError
 */
export async function compareEnvironments(
  client: QueryClient,
  { mount, path }: Place,
  environments: readonly Environment[],
  prompted: readonly string[],
): Promise<Comparison> {
  const read = await Promise.all(
    environments.map(async (environment) => {
      const place = { mount, path: `${environment.folder}/${path}` };
      const [access, found] = await Promise.all([
        accessTo(client, dataPath(place)),
        unlessDenied(readContents(client, place, prompted.includes(environment.folder) ? 'prompt' : 'values')),
      ]);
      const { contents, seen, version } = found ?? (await readState(client, place));
      return { contents, side: { environment, place, access, seen, version } };
    }),
  );
  return { sides: read.map(({ side }) => side), keys: compareSecrets(read.map(({ contents }) => contents)) };
}

/** The keys of some secrets, as far as the token may learn them without approval or MFA. @throws ApiError */
export async function keysOf(client: QueryClient, mount: Mount, paths: readonly string[]): Promise<readonly string[]> {
  const found = await Promise.all(paths.map((path) => unlessDenied(readContents(client, { mount, path }, 'keys'))));
  return compareSecrets(found.map((each) => each?.contents)).map(({ key }) => key);
}
