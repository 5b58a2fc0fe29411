import { ApiError, findMount } from '@coffer/api-client';
import type { ApiClient, DeniedOperation, FoundMount } from '@coffer/api-client';
import { assert, inParallel, withoutSlashes } from '@coffer/kernel';
import { CommandError, failure } from '../command-error.ts';
import type { CommandContext } from '../command.ts';
import { isKvMount, kvApiPath } from '../commands/kv/kv-mount.ts';
import type { KvPath } from '../commands/kv/kv-mount.ts';
import { NEVER_HELD } from '../held-requests.ts';
import { containsEnvironments } from '../project/project-environments.ts';

/** No secret can be read at a path. It may still be a folder. */
export class NoSecret extends CommandError {
  readonly reason: 'missing' | 'deleted' | 'denied';

  constructor(reason: NoSecret['reason'], message: string, denied?: DeniedOperation) {
    super(message, 2, denied);
    this.reason = reason;
  }
}

export const isInvalidToken = (error: ApiError): boolean => error.status === 403 && error.has('invalid-token');

/** With a valid token or an MFA code, the caller would get the secret, so others must not take its place. */
const isDenied = (error: unknown): error is ApiError =>
  error instanceof ApiError &&
  error.status === 403 &&
  !error.has('invalid-token', 'mfa-required', 'mfa-failed', 'mfa-unavailable');

/** As `failure`, with `NoSecret` for a denial. */
export const readFailure = (what: string, error: unknown): unknown =>
  isDenied(error) ? new NoSecret('denied', `${what}: ${error.message}`, error.denied) : failure(what, error);

export interface PathReader<Secret> {
  /** @throws NoSecret */
  readonly read: (path: string) => Promise<Secret>;
  readonly list: (path: string) => Promise<readonly string[] | undefined>;
  /** How many secrets of a folder are read concurrently. See `concurrentReads`. */
  readonly readsMax: number;
  /** Whether there are secrets below a secret's path that the command would not read otherwise. */
  readonly hidesSecrets: (path: string) => Promise<boolean>;
  readonly warn: (text: string) => void;
}

const SECRETS_MAX = 1000;
const CONCURRENT_READS_MAX = 8;

/** Each request with a used or wrong MFA code counts towards a lockout, so none is sent beside another. */
export const concurrentReads = ({ settings }: ApiClient): number => (settings.mfa?.length ? 1 : CONCURRENT_READS_MAX);

/** The secrets below a KV path. */
export interface Folder {
  /** Mounts do not nest, so this is the mount of each secret, too. */
  readonly mount: FoundMount;
  /** Sorted. */
  readonly paths: readonly string[];
}

/** @returns undefined if the response is no list @throws ApiError, ConnectionError */
async function namesIn(probe: ApiClient, folder: KvPath): Promise<readonly string[] | undefined> {
  const path = kvApiPath(folder, 'metadata');
  const response = await probe.send({ method: 'GET', path, query: { list: 'true' }, headers: NEVER_HELD });
  return Array.isArray(response?.data?.keys) ? (response.data.keys as readonly string[]) : undefined;
}

/**
 * The paths of the secrets and folders directly below a secret. There are none for a caller who may not list them,
 * as it could not read the path as a folder either.
 *
 * @throws CommandError
 */
export async function listChildren(probe: ApiClient, secret: KvPath): Promise<readonly string[]> {
  try {
    return ((await namesIn(probe, secret)) ?? []).map((name) => `${secret.path}/${withoutSlashes(name)}`);
  } catch (error) {
    if (error instanceof ApiError && (error.status === 403 || error.isMissing)) return [];
    throw failure(`Error listing ${secret.path}/, which -recursive=false avoids`, error);
  }
}

/**
 * Returns the secrets below a KV path; undefined if it may not be listed.
 *
 * @throws CommandError if only a part can be listed, or the folder contains environments
 */
export async function listBelow(probe: ApiClient, root: string): Promise<Folder | undefined> {
  const found: string[] = [];
  const folders = [root];
  let mount: FoundMount | undefined;
  try {
    mount = await findMount(probe, root);
    if (!isKvMount(mount) || `${root}/` === mount.mount) return { mount, paths: [] };
    for (const folder of folders) {
      const names = await namesIn(probe, { ...mount, path: folder });
      if (!names) return undefined;
      for (const name of names) (name.endsWith('/') ? folders : found).push(`${folder}/${withoutSlashes(name)}`);
      if (Math.max(found.length, folders.length) > SECRETS_MAX)
        throw new CommandError(`${root}/ has more than 1,000 secrets. Name a smaller folder.`);
    }
    // With an empty variable, `secret/shop/$ENV` would mix production into the result.
    if (await containsEnvironments(probe, { ...mount, path: root }, found))
      throw new CommandError(`${root}/ contains environments. Name one of them, or single secrets.`);
  } catch (error) {
    if (mount && error instanceof ApiError && error.isMissing && folders.length === 1) return { mount, paths: [] };
    if (isDenied(error) && folders.length === 1) return undefined;
    throw failure(`Error listing ${root}/`, error);
  }
  return { mount, paths: found.sort() };
}

/**
 * Reads the secrets of a folder, and returns them in the order of their paths. Only one that is missing or deleted is
 * left out, with a warning.
 *
 * @throws the first other failure, after which no further read starts
 */
async function readEach<Secret>(
  paths: readonly string[],
  { read, readsMax, warn }: PathReader<Secret>,
): Promise<readonly Secret[]> {
  const results = new Map<string, Secret | NoSecret>();
  const readOne = async (path: string): Promise<void> => {
    try {
      results.set(path, await read(path));
    } catch (error) {
      if (!(error instanceof NoSecret) || error.reason === 'denied') throw error;
      results.set(path, error);
    }
  };
  // The first is read alone, so that a folder that needs approval gets one request for it, and not several.
  await inParallel(paths.slice(0, 1), readOne, 1);
  await inParallel(paths.slice(1), readOne, readsMax);
  const secrets: Secret[] = [];
  for (const path of paths) {
    const result = results.get(path);
    assert(result !== undefined, 'each read has a result unless one has failed');
    if (result instanceof NoSecret) warn(`${path} is ${result.reason}, so it is left out.`);
    else secrets.push(result);
  }
  return secrets;
}

/**
 * Reads the secret at a path, or else the secrets below it.
 *
 * @param isRecursive true for both; false for the secret alone. If undefined, there must not be both
 * @throws NoSecret for the path itself if there is neither; CommandError
 */
export async function readPath<Secret>(
  given: string,
  isRecursive: boolean | undefined,
  reader: PathReader<Secret>,
): Promise<readonly Secret[]> {
  const { read, list, hidesSecrets, warn } = reader;
  const path = withoutSlashes(given);
  const secrets: Secret[] = [];
  let absent: NoSecret | undefined;
  try {
    secrets.push(await read(path));
    if (isRecursive === undefined && (await hidesSecrets(path))) throw new CommandError(bothLayouts(path));
    if (!isRecursive) return secrets;
  } catch (error) {
    if (!(error instanceof NoSecret) || !(isRecursive ?? error.reason !== 'deleted')) throw error;
    absent = error;
  }
  const below = await list(path);
  if (!below && !absent) warn(`You may not list ${path}/, so any secrets below it are left out.`);
  secrets.push(...(await readEach(below ?? [], reader)));
  if (absent && secrets.length === 0) throw absent;
  if (absent?.reason === 'denied' && !given.endsWith('/'))
    warn(`You may not read ${path} itself, so only the secrets below it are used. To confirm that, write ${path}/.`);
  return secrets;
}

export const recursiveOption = ({ flags, project }: Pick<CommandContext, 'flags' | 'project'>): boolean | undefined =>
  flags.boolOr('recursive') ?? project?.isRecursive;

export const bothLayouts = (path: string): string =>
  `${path} is both a secret and a folder. To read it, give -recursive for both or ` +
  '-recursive=false for the secret alone, or set "recursive" in the project file.';
