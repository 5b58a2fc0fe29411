import type { ApiRequest } from '@coffer/api-client';
import type { SecretObject } from './secret-object.ts';

/** Merging compares all pairs, and the pods of every namespace wait meanwhile. */
const MERGED_GROUPS_MAX = 64;

/** Objects with identical requests. */
interface Group {
  readonly first: SecretObject;
  readonly objects: SecretObject[];
  readonly secretKeys: Set<string | undefined>;
  /** Comparable text by argument name; undefined if `secretArgs` is no map. */
  readonly args: ReadonlyMap<string, string> | undefined;
}

/**
 * Decides which objects share a response, as a certificate and its key must. Identical requests always do. Others for
 * the same path do if their arguments can be merged in only one way, and they select different keys: a class that
 * selects `certificate` twice, with different arguments, wants two certificates.
 *
 * @returns each object with its request, in the given order. Objects that share a response have the same instance
 */
export function sharedRequests(
  objects: readonly SecretObject[],
  warn: (message: string) => void,
): ReadonlyMap<SecretObject, ApiRequest> {
  const requests = new Map(objects.map((object) => [object, requestOf(object, object.secretArgs)]));
  const targetOf = ({ method, path, query }: SecretObject): string =>
    canonical([method === 'GET', path.split('/').filter(Boolean), query]);
  for (const sameTarget of Map.groupBy(objects, targetOf).values()) {
    const merged = merge(groupsOf(sameTarget));
    for (const [{ first }, groups] of merged) {
      const args = groups.flatMap((group) => Object.entries(group.first.secretArgs ?? {}));
      const request = requestOf(first, groups.length === 1 ? first.secretArgs : Object.fromEntries(args));
      for (const object of groups.flatMap((group) => group.objects)) requests.set(object, request);
    }
    const [leading, ...rest] = merged;
    const apart = leading && rest.find(([, groups]) => selectDifferentKeys([...leading[1], ...groups]));
    if (apart)
      warn(
        `${leading[0].first.objectName} and ${apart[0].first.objectName} come from different responses of ` +
          `${apart[0].first.path}: if they belong together, give them the same secretArgs`,
      );
  }
  return requests;
}

const requestOf = ({ method, path, query }: SecretObject, body: unknown): ApiRequest => ({
  method,
  path,
  query,
  ...(body === undefined ? {} : { body }),
});

function groupsOf(objects: readonly SecretObject[]): readonly Group[] {
  const groups = new Map<string, Group>();
  for (const object of objects) {
    const args = object.secretArgs ?? {};
    const key = canonical([object.method, args]);
    const group: Group = groups.get(key) ?? {
      first: object,
      objects: [],
      secretKeys: new Set(),
      args: comparable(args),
    };
    group.objects.push(object);
    group.secretKeys.add(object.secretKey);
    groups.set(key, group);
  }
  return [...groups.values()];
}

/** @returns the groups of each request, by the first of them */
function merge(groups: readonly Group[]): ReadonlyMap<Group, readonly Group[]> {
  if (groups.length > MERGED_GROUPS_MAX) return Map.groupBy(groups, (group) => group);
  const canMerge = (some: readonly Group[]): boolean => selectDifferentKeys(some) && argumentsAgree(some);
  const fits =
    (group: Group) =>
    (other: Group): boolean =>
      other === group || canMerge([group, other]);
  const unambiguous = groups.filter((group) => canMerge(groups.filter(fits(group))));
  return Map.groupBy(groups, (group) => (unambiguous.includes(group) && unambiguous.find(fits(group))) || group);
}

function selectDifferentKeys(groups: readonly Group[]): boolean {
  const seen = new Set<string | undefined>();
  for (const { secretKeys } of groups)
    for (const key of secretKeys) {
      if (seen.has(key)) return false;
      seen.add(key);
    }
  return true;
}

function argumentsAgree(groups: readonly Group[]): boolean {
  const seen = new Map<string, string>();
  for (const { args } of groups) {
    if (!args) return false;
    for (const [name, value] of args) {
      if ((seen.get(name) ?? value) !== value) return false;
      seen.set(name, value);
    }
  }
  return true;
}

/** The server reads 3600 and "3600" alike. */
const comparable = (args: unknown): Group['args'] =>
  isMap(args)
    ? new Map(Object.entries(args).map(([name, value]) => [name, typeof value === 'string' ? value : canonical(value)]))
    : undefined;

const isMap = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** JSON that does not depend on the order of keys. */
const canonical = (value: unknown): string =>
  JSON.stringify(value, (_, item: unknown) =>
    isMap(item) ? Object.fromEntries(Object.entries(item).sort(([a], [b]) => (a < b ? -1 : 1))) : item,
  );
