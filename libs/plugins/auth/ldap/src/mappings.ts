import { checkUnreadableGroups, predictAliasName } from '@coffer/ldap-client';
import type { DirectoryGroups, SearchSettings } from '@coffer/ldap-client';
import { collection, configGrants, foldName, mappedGrant, policyNames, storedGrants } from '@coffer/sdk';
import type { Collection, LoginGrant, MountContext, ReadableView, RequestContext } from '@coffer/sdk';
import { configOf } from './config.ts';
import type { LdapConfig } from './config.ts';

/** What a user of the directory gets here. */
export interface User {
  readonly policies: readonly string[];
  /** Beside those of the directory. */
  readonly groups: readonly string[];
}

/** What the members of a group get here. */
export interface Group {
  readonly policies: readonly string[];
}

export const users = collection<User>('user/');
export const groups = collection<Group>('group/');

/** A name as a single part of a key: groups may be called `Research/Tools`. */
export const partOf = (name: string): string => name.replaceAll(/[%/]/g, encodeURIComponent);
export const nameOf = (part: string): string => part.replaceAll(/%2[5F]/g, decodeURIComponent);

/** The one spelling of a name, as the directory tells names apart. */
export const spelled = (name: string, { case_sensitive_names: isCaseSensitive }: SearchSettings): string =>
  isCaseSensitive ? name : foldName(name);

/** Under which key a name is stored. */
export const keyOf = (name: string, search: SearchSettings): string => partOf(spelled(name, search));

/**
 * The key of the mapping that applies to a name without one of its own. Go lowercases `İ` to `i`, where `foldName`
 * keeps the dot. This is a setting, because it gives a group `admİns` the policies of `admins`.
 */
function fallbackKey(name: string, { search, hasSimpleCaseMapping }: LdapConfig): string | undefined {
  if (!hasSimpleCaseMapping || search.case_sensitive_names) return undefined;
  const key = keyOf(name, search);
  return key.includes('i\u0307') ? key.replaceAll('i\u0307', 'i') : undefined;
}

async function mappingOf<T>(
  mappings: Collection<T>,
  view: ReadableView,
  config: LdapConfig,
  name: string,
): Promise<T | undefined> {
  const own = await mappings.get(view, keyOf(name, config.search));
  const fallback = fallbackKey(name, config);
  return own ?? (fallback === undefined ? undefined : mappings.get(view, fallback));
}

/** The fallback stays, with a warning: ACL policies know it by another path. */
export async function deleteMapping<T>(
  mappings: Collection<T>,
  name: string,
  { view, warn }: RequestContext,
): Promise<undefined> {
  const config = await configOf(view);
  mappings.delete(view, keyOf(name, config.search));
  const fallback = fallbackKey(name, config);
  if (fallback !== undefined && (await mappings.has(view, fallback)))
    warn(`the mapping "${nameOf(fallback)}" still applies to this name, because of simple_case_mapping`);
}

/** What a user gets by name and by groups. */
export interface Mapped {
  readonly policies: readonly string[];
  /** Those of the directory, and those that the user has here. */
  readonly groups: readonly string[];
}

/** @param found the groups that the directory tells */
export async function mappedTo(
  view: ReadableView,
  config: LdapConfig,
  name: string,
  found: readonly string[],
): Promise<Mapped> {
  const user = await mappingOf(users, view, config, name);
  const all = [...new Set([...(user?.groups ?? []), ...found])].filter((group) => group !== '');
  const known = await Promise.all(all.map((group) => mappingOf(groups, view, config, group)));
  return {
    policies: policyNames([...known.flatMap((group) => group?.policies ?? []), ...(user?.policies ?? [])]),
    groups: all,
  };
}

/** The policies and groups of a login or renewal. @throws RequestError as `checkUnreadableGroups` */
export async function accessOf(
  mount: MountContext,
  context: RequestContext,
  config: LdapConfig,
  { name, aliasName, groups: found, unreadable }: DirectoryGroups & Readonly<Record<'name' | 'aliasName', string>>,
): Promise<{ readonly policies: readonly string[]; readonly groupAliases: readonly string[] }> {
  const mapped = await mappedTo(context.view, config, name, found);
  const access = { policies: [...config.parameters.policies, ...mapped.policies], groupAliases: mapped.groups };
  await checkUnreadableGroups(mount, context, { config, mappings: groups }, { ...access, aliasName, unreadable });
  return access;
}

/** See `AuthMethodType.loginGrants`. */
export async function* loginGrants(_: unknown, view: ReadableView, path?: string): AsyncIterable<LoginGrant> {
  const config = await configOf(view);
  const { parameters, search } = config;
  const keys = { keyOf: (name: string): string => keyOf(name, search), nameOf };
  yield* configGrants(path, { parameters });
  yield* storedGrants(view, path, { type: 'group', records: groups, folder: 'groups/', ...keys }, ({ policies }) =>
    mappedGrant(parameters, policies),
  );
  yield* storedGrants(view, path, { type: 'user', records: users, folder: 'users/', ...keys }, async (user, name) => {
    const aliasName = predictAliasName(config, name);
    return {
      ...mappedGrant(parameters, (await mappedTo(view, config, name, [])).policies),
      alias: aliasName === undefined ? undefined : { name: aliasName, metadata: { name } },
      groupAliases: user.groups,
      aliasMetadata: { name },
      internal: { username: name },
    };
  });
}
