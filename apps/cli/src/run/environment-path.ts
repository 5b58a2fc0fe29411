import { ApiError, ConnectionError, findMount } from '@coffer/api-client';
import type { ApiClient, DeniedOperation } from '@coffer/api-client';
import { withoutSlashes } from '@coffer/kernel';
import { CommandError, failure } from '../command-error.ts';
import type { CommandContext } from '../command.ts';
import { isKvMount, kvApiPath } from '../commands/kv/kv-mount.ts';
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

export const isInvalidToken = (error: ApiError): boolean =>
  error.status === 403 && error.errors.some((text) => text.includes('invalid token'));

/** With a valid token or an MFA code, the caller would get the secret, so others must not take its place. */
const isDenied = (error: unknown): error is ApiError =>
  error instanceof ApiError && error.status === 403 && !isInvalidToken(error) && !/\bMFA\b/i.test(error.errors.join());

/** As `failure`, with `NoSecret` for a denial. */
export const readFailure = (what: string, error: unknown): unknown =>
  isDenied(error) ? new NoSecret('denied', `${what}: ${error.message}`, error.denied) : failure(what, error);

export interface PathReader<Secret> {
  /** @throws NoSecret */
  readonly read: (path: string) => Promise<Secret>;
  readonly list: (path: string) => Promise<readonly string[] | undefined>;
  readonly warn: (text: string) => void;
}

const SECRETS_MAX = 1000;

/**
 * The paths of the secrets below a KV path, sorted; undefined if it may not be listed.
 *
 * @param isShallow lists one level, with its folders, for a warning
 * @throws CommandError if only a part can be listed, or the folder contains environments
 */
export async function listBelow(probe: ApiClient, root: string, isShallow = false): Promise<string[] | undefined> {
  const found: string[] = [];
  const folders = [root];
  try {
    const mount = await findMount(probe, root);
    if (!isKvMount(mount) || `${root}/` === mount.mount) return [];
    if (isShallow && mount.hasUseLimit) return undefined;
    for (const folder of folders) {
      const path = kvApiPath({ ...mount, path: folder }, 'metadata');
      const response = await probe.send({ method: 'GET', path, query: { list: 'true' }, headers: NEVER_HELD });
      if (!Array.isArray(response?.data?.keys)) return undefined;
      for (const name of response.data.keys as readonly string[])
        (name.endsWith('/') && !isShallow ? folders : found).push(`${folder}/${withoutSlashes(name)}`);
      if (!isShallow && Math.max(found.length, folders.length) > SECRETS_MAX)
        throw new CommandError(`${root}/ has more than 1,000 secrets. Name a smaller folder.`);
    }
    // With an empty variable, `secret/shop/$ENV` would mix production into the result.
    if (!isShallow && (await containsEnvironments(probe, { ...mount, path: root }, found)))
      throw new CommandError(`${root}/ contains environments. Name one of them, or single secrets.`);
  } catch (error) {
    if (error instanceof ApiError && error.status === 404 && folders.length === 1) return [];
    if (isShallow && (error instanceof ApiError || error instanceof ConnectionError)) return undefined;
    if (isDenied(error) && folders.length === 1) return undefined;
    throw failure(`Error listing ${root}/`, error);
  }
  return found.sort();
}

/**
 * Reads the secret at a path, or else the secrets below it.
 *
 * @param isRecursive true for both; false for the secret alone
 * @throws NoSecret for the path itself if there is neither; CommandError
 */
export async function readPath<Secret>(
  given: string,
  isRecursive: boolean | undefined,
  { read, list, warn }: PathReader<Secret>,
): Promise<readonly Secret[]> {
  const path = withoutSlashes(given);
  const secrets: Secret[] = [];
  let absent: NoSecret | undefined;
  try {
    secrets.push(await read(path));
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

/** Finding out takes a request, which may be denied and audited at each run of an existing script. */
export const looksForFolders = (context: Pick<CommandContext, 'flags' | 'project'>): boolean =>
  recursiveOption(context) === undefined && (context.project !== undefined || process.stderr.isTTY);

export const bothLayouts = (path: string): string =>
  `${path} is both a secret and a folder. The secrets below it are used only with -recursive, or "recursive" in the project file.`;
