import { canonicalDn, escapeDnValue } from '@coffer/ldap-client';
import { badRequest, collection, foldName } from '@coffer/sdk';
import type { ReadableView, StorageView } from '@coffer/sdk';

/** The one role or library that changes the password of an account: two would lock each other's clients out. */
const managers = collection<{
  /** `static-role/NAME` or `library/NAME`. */
  readonly by: string;
  /** Key of its entry, as soon as that was found. */
  readonly entry?: string;
}>('managed/');

/** By the entries that accounts are: one may be called by several names. */
const entries = collection<{ readonly username: string }>('managed-entry/');

/** The key of an account: directories take names that differ by case for one. */
export const accountKey = (username: string): string => Buffer.from(foldName(username)).toString('base64url');

/** @throws RequestError where somebody else manages the account */
export async function manage(view: StorageView, username: string, by: string): Promise<void> {
  const key = accountKey(username);
  const found = await managers.get(view, key);
  if (found && found.by !== by)
    throw badRequest(`"${username}" is already managed by the secrets engine, for ${found.by}`);
  managers.put(view, key, { ...found, by });
}

const entryKey = (dn: string): string => Buffer.from(canonicalDn(dn)).toString('base64url');

/** Returns a DN that has this key. */
function dnOfKey(key: string): string {
  const parts = JSON.parse(Buffer.from(key, 'base64url').toString()) as string | readonly [string, string][];
  return typeof parts === 'string' ? parts : parts.map(([type, value]) => `${type}=${escapeDnValue(value)}`).join(',');
}

/** Returns the role or library that manages an account, and the account's DN if that is known. */
export async function managerOf(
  view: ReadableView,
  username: string,
): Promise<{ readonly by: string; readonly dn: string | undefined } | undefined> {
  const found = await managers.get(view, accountKey(username));
  return found && { by: found.by, dn: found.entry === undefined ? undefined : dnOfKey(found.entry) };
}

export const isSameEntry = (dn: string, other: string): boolean => entryKey(dn) === entryKey(other);

/** The name under which a static role or a library manages an entry; undefined if none does. */
export const managedNameOf = async (view: ReadableView, dn: string): Promise<string | undefined> =>
  (await entries.get(view, entryKey(dn)))?.username;

/** @throws RequestError where the entry is managed under another name */
export async function refuseManaged(view: ReadableView, username: string, dn: string): Promise<void> {
  const name = await managedNameOf(view, dn);
  if (name !== undefined && accountKey(name) !== accountKey(username))
    throw badRequest(`"${username}" is already managed by the secrets engine, as "${name}"`);
}

/** After `manage`. @param dn as the directory has it. @throws RequestError where it is managed under another name */
export async function manageEntry(view: StorageView, username: string, dn: string): Promise<void> {
  await refuseManaged(view, username, dn);
  const found = await managers.get(view, accountKey(username));
  if (!found) return;
  managers.put(view, accountKey(username), { ...found, entry: entryKey(dn) });
  entries.put(view, entryKey(dn), { username });
}

export async function release(view: StorageView, username: string): Promise<void> {
  const found = await managers.get(view, accountKey(username));
  managers.delete(view, accountKey(username));
  if (found?.entry !== undefined) entries.delete(view, found.entry);
}
