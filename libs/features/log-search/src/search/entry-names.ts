/* Finds a person or a secret in an entry by the names that screens print. It uses nothing but the entry. */
import { foldName, namespaceInName, qualifiedName, spellingsOf } from '@coffer/kernel';
import { mountPointOf } from './log-entry.ts';
import type { LogEntry } from './log-entry.ts';
import { callerName } from './logged-name.ts';

/** The client whose entries are wanted. An entry needs to match only its name or one of its entities. */
export interface WantedClient {
  /** Qualified and folded. */
  readonly name: string;
  /** The path of the client's namespace, if its name was given with one. */
  readonly namespace?: string | undefined;
  readonly entityIds: readonly string[];
}

/** What stands between the mount and the name of a versioned secret. */
const PLACE_OF_SECRET = /^(?:data|metadata|detailed-metadata|subkeys|delete|undelete|destroy)\//;

export const wantedClient = (typed: string, entityIds: readonly string[]): WantedClient => ({
  name: foldName(qualifiedName(typed, '')),
  namespace: namespaceInName(typed),
  entityIds,
});

/** A failed login has no caller, but its path may name the user. */
function namesInLoginPath(entry: LogEntry): readonly string[] {
  const mount = mountPointOf(entry) ?? '';
  const prefix = `${mount}login/`;
  const path = entry.request?.path ?? '';
  if (!mount.startsWith('auth/') || !path.startsWith(prefix)) return [];
  return spellingsOf(`${JSON.stringify(path.slice(prefix.length))} (${mount})`);
}

function namesOf(entry: LogEntry): readonly string[] {
  const printed = callerName(entry);
  const displayName = entry.auth?.display_name;
  const ofToken = displayName ? [displayName, `token/${displayName}`] : [];
  const names = [...(printed ? spellingsOf(printed) : namesInLoginPath(entry)), ...ofToken];
  const namespace = entry.request?.namespace?.path ?? '';
  return namespace === '' ? names : names.flatMap((name) => [name, namespace + name]);
}

/** A caller's name has a namespace only if it differs from the request's. */
const namespaceOfCaller = (entry: LogEntry): string =>
  namespaceInName(callerName(entry) ?? '') ?? entry.request?.namespace?.path ?? '';

export function isOfClient(entry: LogEntry, { name, namespace, entityIds }: WantedClient): boolean {
  const loggedIds = [entry.auth?.entity_id, entry.auth?.actor_entity_id].flatMap((id) => (id ? [id] : []));
  if (loggedIds.some((id) => entityIds.includes(id))) return true;
  if (namespace !== undefined && namespace !== namespaceOfCaller(entry)) return false;
  return [...loggedIds, ...namesOf(entry)].some((each) => foldName(each) === name);
}

/** Returns the request's path, and for a versioned secret also its name with the mount: `secret/shop/db`. */
function pathsOf(entry: LogEntry): readonly string[] {
  const path = entry.request?.path ?? '';
  const mount = mountPointOf(entry);
  if (!mount || !path.startsWith(mount)) return [path];
  return [path, mount + path.slice(mount.length).replace(PLACE_OF_SECRET, '')];
}

/**
 * Whether the request was for a path or a secret.
 *
 * @param wanted with `*` at its end, all that begins so. It may begin with the entry's namespace.
 * @param searchedFrom the path of the namespace that searches, which need not be repeated
 */
export function isAtPath(entry: LogEntry, wanted: string, searchedFrom: string): boolean {
  const namespace = entry.request?.namespace?.path ?? '';
  const prefixes = ['', namespace, namespace.slice(searchedFrom.length)].filter((each) => wanted.startsWith(each));
  const paths = pathsOf(entry);
  return prefixes.some((prefix) => {
    const rest = wanted.slice(prefix.length);
    return paths.some((path) => (rest.endsWith('*') ? path.startsWith(rest.slice(0, -1)) : path === rest));
  });
}
