import type { QueryClient } from '@tanstack/react-query';
import { checkReferences, compareSecrets, isValidPath, referencesIn } from '@coffer/secret-files';
import type { CheckedReference, ComparedKey, Contents, Reference } from '@coffer/secret-files';
import { ApiError } from '../api/api-error.ts';
import { keepsVersions, mountOf, mountsQuery } from '../api/mounts.ts';
import type { Mount } from '../api/mounts.ts';
import { accessTo, unlessDenied } from './access.ts';
import type { PathAccess } from './access.ts';
import { cellQuery } from './cells.ts';
import type { Environment } from './environments.ts';
import { isLacking, unknownAt } from './grid.ts';
import { FOR_DISPLAY, dataPath, deletedVersionOf, readLatest, readOutline, subkeysPath } from './store.ts';
import type { Place } from './store.ts';

/** A secret in one environment. */
export interface Column {
  readonly environment: Environment;
  readonly place: Place;
}

/** A column when it was compared. */
export interface Side extends Column {
  readonly references: readonly Reference[];
  /** To its data. */
  readonly access: PathAccess;
  /** The part that could be read. `absent`: it does not exist, or its latest version is deleted. */
  readonly seen: 'values' | 'keys' | 'absent' | 'nothing';
  /** The latest; 0 if there is none, and undefined if it is unknown. */
  readonly version: number | undefined;
  /** When that version was written, if that is known. A recreated secret repeats the version, but not this. */
  readonly writtenAt?: string | undefined;
}

/** A secret's keys by environment. Of the values, it holds only their references, and no hash. */
export interface Comparison {
  readonly sides: readonly Side[];
  readonly keys: readonly ComparedKey[];
  /** The keys of the sides and of the secrets that they refer to, as far as they are known. */
  readonly keysByPath: ReadonlyMap<string, readonly string[] | undefined>;
}

type Found = Pick<Side, 'seen' | 'version' | 'writtenAt'> & { readonly contents: Contents };

/** `keys`: values are read only without access to `subkeys`. `prompt`: also if that needs approval or MFA. */
type Wanted = 'keys' | 'values' | 'prompt';

const absent = (version: number | undefined): Found => ({ seen: 'absent', version, contents: { keys: [] } });

const pathOf = ({ place }: Column): string => place.mount.path + place.path;
const keysIn = (contents: Contents): readonly string[] | undefined =>
  contents && ('keys' in contents ? contents.keys : Object.keys(contents.values));

async function readContents(client: QueryClient, place: Place, wanted: Wanted): Promise<Found | undefined> {
  const [data, subkeys] = await Promise.all([
    accessTo(client, dataPath(place)),
    keepsVersions(place.mount) ? accessTo(client, subkeysPath(place)) : undefined,
  ]);
  const mayOutline = subkeys?.mayAtOnce('read') === true;
  try {
    if (wanted === 'prompt' || (data.mayAtOnce('read') && (wanted === 'values' || !mayOutline))) {
      const how = wanted === 'prompt' ? FOR_DISPLAY : ({ isBackground: true } as const);
      const { values, version, writtenAt } = await readLatest(place, how);
      return { seen: 'values', version, writtenAt, contents: { values } };
    }
    if (!mayOutline) return undefined;
    const { names, version, writtenAt } = await readOutline(place);
    return { seen: 'keys', version, writtenAt, contents: { keys: names } };
  } catch (error) {
    if (error instanceof ApiError && error.status === 404) return absent(deletedVersionOf(error) ?? 0);
    throw error;
  }
}

async function readState(client: QueryClient, { mount, path }: Place): Promise<Found> {
  const cell = await client.fetchQuery({ ...cellQuery(mount, unknownAt(path)), staleTime: 0, retry: false });
  const version = cell.version > 0 || cell.state === 'missing' ? cell.version : undefined;
  return isLacking(cell)
    ? absent(version)
    : { seen: 'nothing', version, writtenAt: cell.writtenAt, contents: undefined };
}

/**
 * Reads a secret in each environment, as far as the token may, and discards the values.
 *
 * @param prompted the folders of the environments for which the user wants to pass approval or MFA
 * @throws ApiError
 */
export async function compareEnvironments(
  client: QueryClient,
  columns: readonly Column[],
  prompted: readonly string[],
): Promise<Comparison> {
  const read = await Promise.all(
    columns.map(async ({ environment, place }) => {
      const [access, found] = await Promise.all([
        accessTo(client, dataPath(place)),
        unlessDenied(readContents(client, place, prompted.includes(environment.folder) ? 'prompt' : 'values')),
      ]);
      const { contents, seen, version, writtenAt } = found ?? (await readState(client, place));
      const references = contents && 'values' in contents ? referencesIn(contents.values) : [];
      return { contents, side: { environment, place, access, seen, version, writtenAt, references } };
    }),
  );
  const sides = read.map(({ side }) => side);
  const keysByPath = new Map(read.map(({ side, contents }) => [pathOf(side), keysIn(contents)]));
  for (const { path } of sides.flatMap(({ references }) => references)) {
    if (path === undefined || keysByPath.has(path) || !isValidPath(path)) continue;
    const mount = mountOf(await client.ensureQueryData(mountsQuery), path);
    // A read of another engine could issue credentials.
    const place = mount?.type === 'kv' ? { mount, path: path.slice(mount.path.length) } : undefined;
    keysByPath.set(path, place && keysIn((await unlessDenied(readContents(client, place, 'keys')))?.contents));
  }
  return { sides, keys: compareSecrets(read.map(({ contents }) => contents)), keysByPath };
}

/** The references in some keys of `from`, as they would be in `to`. */
export function referencesAt(
  { sides, keysByPath }: Comparison,
  from: Side,
  to: Side,
  keys: readonly string[],
): readonly CheckedReference[] {
  const holder = pathOf(to);
  const has = (path: string | undefined, key: string): boolean | undefined =>
    ((path ?? holder) === holder && keys.includes(key)) || keysByPath.get(path ?? holder)?.includes(key);
  const references = from.references.filter(({ key }) => keys.includes(key));
  return checkReferences(references, { path: holder, others: sides.map(pathOf), has });
}

/** The keys of some secrets, as far as the token may learn them without approval or MFA. @throws ApiError */
export async function keysOf(client: QueryClient, mount: Mount, paths: readonly string[]): Promise<readonly string[]> {
  const found = await Promise.all(paths.map((path) => unlessDenied(readContents(client, { mount, path }, 'keys'))));
  return compareSecrets(found.map((each) => each?.contents)).map(({ key }) => key);
}
