import { ApiClient, ApiError, ConnectionError } from '@coffer/api-client';
import { ProjectError, TEAM_ROLES, listProjects } from '@coffer/projects';
import type { Command } from '../command.ts';
import { mountPath } from '../commands/generic.ts';
import { connectionOf } from '../connection.ts';
import type { FlagValues } from '../flags.ts';
import { SetupError } from '../http-flags.ts';
import type { Environment } from '../http-flags.ts';
import { senderOf } from '../project/project-requests.ts';
import { visibleMounts } from '../visible-mounts.ts';
import type { VisibleMount } from '../visible-mounts.ts';
import type { NameKind } from './name-kind.ts';

/** For each of at most two requests: the shell is blocked meanwhile. */
const TIMEOUT_MS = 1500;

/** The routes of KV version 2 that take a secret's name. Only `metadata/` lists them. */
const KV2_ROUTES = ['data/', 'delete/', 'destroy/', 'metadata/', 'subkeys/', 'undelete/'];

/** A name that is being typed. */
export interface PartialName {
  readonly kind: NameKind;
  readonly text: string;
  /** Those before it on the line. */
  readonly flags: FlagValues;
}

/** Candidates for the name, up to its next slash. None if the server is unreachable or denies the request. */
export async function serverNames(command: Command, name: PartialName, env: Environment): Promise<readonly string[]> {
  try {
    const { settings } = await connectionOf(name.flags, env, command.withoutProject ? { withoutProject: true } : {});
    // A one-time code on the line is meant for the command itself.
    const client = new ApiClient({ ...settings, timeoutMs: TIMEOUT_MS, retriesMax: 0, wrapTtl: undefined, mfa: [] });
    // The command would take these for a flag.
    return (await namesOf(client, name)).filter((found) => !found.startsWith('-'));
  } catch (error) {
    if ([ApiError, ConnectionError, ProjectError, SetupError].some((type) => error instanceof type)) return [];
    throw error;
  }
}

async function namesOf(client: ApiClient, { kind, text, flags }: PartialName): Promise<readonly string[]> {
  if (kind === 'policy') return list(client, 'sys/policies/acl');
  if (kind === 'project') return (await listProjects(senderOf(client))).map(({ name }) => name);
  if (kind === 'project-role') return [...TEAM_ROLES, 'reader', 'on-call'];
  if (kind === 'namespace') return list(client, 'sys/namespaces');
  if (kind === 'audit-device')
    return Object.keys((await client.send({ method: 'GET', path: 'sys/audit' }))?.data ?? {});
  const { secret, auth } = await visibleMounts(client);
  const kv = secret.filter(({ isKv }) => isKv);
  const isWanted = (path: string): boolean => kind.endsWith('-path') || path.endsWith('/');
  switch (kind) {
    case 'mount':
      return pathsOf(secret);
    case 'auth-mount':
      return pathsOf(auth);
    case 'kv-mount':
      return pathsOf(kv);
    case 'pki-mount':
    case 'ssh-mount':
      return pathsOf(secret.filter(({ type }) => `${type}-mount` === kind));
    case 'kv-path':
    case 'kv-folder': {
      const base = mountPath(flags.text('mount') ?? '');
      const paths = await pathsBelow(kv, base + text, (mount, folder) => listKv(client, mount, folder));
      return paths.filter((path) => path.startsWith(base) && isWanted(path)).map((path) => path.slice(base.length));
    }
    case 'api-path':
    case 'api-folder': {
      const mounts = [...secret, ...auth.map((mount) => ({ ...mount, path: `auth/${mount.path}` }))];
      return (await pathsBelow(mounts, text, (mount, folder) => listApi(client, mount, folder))).filter(isWanted);
    }
  }
}

const pathsOf = (mounts: readonly VisibleMount[]): readonly string[] => mounts.map(({ path }) => path);

/** The entries of the folder that `text` ends in; the mounts, until it names one. */
async function pathsBelow(
  mounts: readonly VisibleMount[],
  text: string,
  listIn: (mount: VisibleMount, folder: string) => Promise<readonly string[]>,
): Promise<readonly string[]> {
  const mount = mounts.find(({ path }) => text.startsWith(path));
  if (!mount) return pathsOf(mounts);
  const folder = text.slice(0, text.lastIndexOf('/') + 1);
  return (await listIn(mount, folder.slice(mount.path.length))).map((key) => folder + key);
}

const listKv = (client: ApiClient, { path, isKv2 }: VisibleMount, folder: string): Promise<readonly string[]> =>
  list(client, path + (isKv2 ? 'metadata/' : '') + folder);

async function listApi(client: ApiClient, mount: VisibleMount, folder: string): Promise<readonly string[]> {
  if (!mount.isKv2) return list(client, mount.path + folder);
  const route = KV2_ROUTES.find((each) => folder.startsWith(each));
  if (route !== undefined) return listKv(client, mount, folder.slice(route.length));
  return folder === '' ? ['config', ...KV2_ROUTES] : [];
}

async function list(client: ApiClient, path: string): Promise<readonly string[]> {
  const keys = (await client.send({ method: 'GET', path, query: { list: 'true' } }))?.data?.keys;
  return Array.isArray(keys) ? keys.filter((key) => typeof key === 'string') : [];
}
