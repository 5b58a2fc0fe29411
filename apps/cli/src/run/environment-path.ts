import { ApiError, findMount } from '@coffer/api-client';
import type { ApiClient, DeniedOperation } from '@coffer/api-client';
import { withoutSlashes } from '@coffer/kernel';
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
  /** Whether there are secrets below a secret's path that the command would not read otherwise. */
  readonly hidesSecrets: (path: string) => Promise<boolean>;
  readonly warn: (text: string) => void;
}

const SECRETS_MAX = 1000;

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
 * The paths of the secrets below a KV path, sorted; undefined if it may not be listed.
 *
 * @throws CommandError if only a part can be listed, or the folder contains environments
 */
export async function listBelow(probe: ApiClient, root: string): Promise<string[] | undefined> {
  const found: string[] = [];
  const folders = [root];
  try {
    const mount = await findMount(probe, root);
    if (!isKvMount(mount) || `${root}/` === mount.mount) return [];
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
    if (error instanceof ApiError && error.isMissing && folders.length === 1) return [];
    if (isDenied(error) && folders.length === 1) return undefined;
    throw failure(`Error listing ${root}/`, error);
  }
  return found.sort();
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
  { read, list, hidesSecrets, warn }: PathReader<Secret>,
): Promise<readonly Secret[]> {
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
  for (const each of below ?? [])
    try {
      secrets.push(await read(each));
    } catch (error) {
      if (!(error instanceof NoSecret) || error.reason === 'denied') throw error;
      warn(`${each} is ${error.reason}, so it is left out.`);
    }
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
