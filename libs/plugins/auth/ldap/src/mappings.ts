import type { SearchSettings } from '@coffer/ldap-client';
import { collection, foldName, policyNames } from '@coffer/sdk';
import type { ReadableView } from '@coffer/sdk';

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

/** What a user gets by name and by groups. */
export interface Mapped {
  readonly policies: readonly string[];
  /** Those of the directory, and those that the user has here. */
  readonly groups: readonly string[];
}

/** @param found the groups that the directory tells */
export async function mappedTo(
  view: ReadableView,
  search: SearchSettings,
  name: string,
  found: readonly string[],
): Promise<Mapped> {
  const user = await users.get(view, keyOf(name, search));
  const all = [...new Set([...(user?.groups ?? []), ...found])].filter((group) => group !== '');
  const known = await Promise.all(all.map((group) => groups.get(view, keyOf(group, search))));
  return {
    policies: policyNames([...known.flatMap((group) => group?.policies ?? []), ...(user?.policies ?? [])]),
    groups: all,
  };
}
