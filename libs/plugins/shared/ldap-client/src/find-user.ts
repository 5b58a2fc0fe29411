import { badRequest } from '@coffer/sdk';
import { bindPasswords } from './bind-password.ts';
import { DirectoryError } from './directory-error.ts';
import type { DirectoryEntry } from './directory.ts';
import { escapeDnValue, escapeFilterValue } from './escape.ts';
import { filterFrom } from './filter-template.ts';
import type { Inquiry } from './inquiry.ts';
import type { PeopleConfig } from './people-config.ts';
import { USER_FILTER } from './search-fields.ts';
import type { SearchSettings } from './search-fields.ts';

/**
 * Result codes of RFC 4511 by which directories refuse a name or a password, also one that has expired or is locked.
 * All others say that something is wrong with the directory, or with how it is asked.
 */
const REFUSED = new Set([19, 32, 34, 48, 49, 50, 53]);

/** Whether it says that the user may not log in. */
export const refusesUser = (error: unknown): boolean => error instanceof DirectoryError && REFUSED.has(error.code);

export const hasServiceUser = ({ directory }: PeopleConfig): boolean =>
  directory.bindDn !== '' && directory.bindPassword !== '';

/** Whether users are looked for; if not, their names are composed. */
export const isSearched = (config: PeopleConfig): boolean => config.search.discoverdn || hasServiceUser(config);

/** During and shortly after a rotation, a server may have another of its passwords. @throws DirectoryError */
export async function bindServiceUser({ config, directory, mount }: Inquiry): Promise<void> {
  const passwords = bindPasswords(config, mount.clock.nowMs());
  for (const [at, password] of passwords.entries()) {
    try {
      await directory.become(config.directory.bindDn, password);
      return;
    } catch (error) {
      if (!(error instanceof DirectoryError) || !refusesUser(error)) throw error;
      if (error.isRefusal && at < passwords.length - 1) continue;
      // No failure of the user, who must not be locked out for it.
      throw new DirectoryError(error.code, 'ldap operation failed: failed to bind with the BindDN user', error);
    }
  }
}

/** Searches as the service user. Undefined where there is none, or more than one. */
export async function findUser(inquiry: Inquiry): Promise<DirectoryEntry | undefined> {
  const { config, directory, mount, name } = inquiry;
  const { search } = config;
  await bindServiceUser(inquiry);
  const found = await directory.search({
    base: search.userdn,
    filter: userFilter(search, name, mount),
    attributes: [search.userattr],
    // Two are too many already.
    entriesMax: 2,
    dereference: search.dereference_aliases,
  });
  return found.length === 1 ? found[0] : undefined;
}

function userFilter(search: SearchSettings, name: string, mount: Inquiry['mount']): string {
  const template = search.userfilter || USER_FILTER;
  if (search.upndomain === '') return filterFrom(template, { UserAttr: search.userattr, Username: name }, mount);
  if (search.enable_samaccountname_login && template === USER_FILTER) return principalFilter(search, name);
  return filterFrom(template, { UserAttr: 'userPrincipalName', Username: `${name}@${search.upndomain}` }, mount);
}

/** Users of Active Directory, by the names that they may log in with. */
function principalFilter({ upndomain, enable_samaccountname_login: isShort }: SearchSettings, name: string): string {
  const principal = `(userPrincipalName=${escapeFilterValue(`${name}@${upndomain}`)})`;
  return isShort ? `(|${principal}(sAMAccountName=${escapeFilterValue(name)}))` : principal;
}

/** As whom a user binds who is not searched. */
export function composedName({ upndomain, userattr, userdn }: SearchSettings, name: string): string {
  if (upndomain !== '') return `${escapeDnValue(name)}@${upndomain}`;
  return [`${userattr}=${escapeDnValue(name)}`, userdn].filter((part) => part !== '').join(',');
}

/** @throws RequestError where the name stands for several: their groups are not those of who has logged in */
export async function dnByPrincipalName({ config, directory, name }: Inquiry): Promise<string | undefined> {
  const { search } = config;
  const found = await directory.search({
    base: search.userdn,
    filter: principalFilter(search, name),
    attributes: ['1.1'],
    entriesMax: 2,
    dereference: search.dereference_aliases,
  });
  if (found.length > 1) throw badRequest('LDAP search for user not unique');
  return found[0]?.dn;
}

/** The alias name of a user's logins. Undefined if the user is searched by another attribute than the alias has. */
export function predictAliasName(config: PeopleConfig, name: string): string | undefined {
  const { search } = config;
  if (search.username_as_alias) return name;
  if (!isSearched(config)) return composedName(search, name);
  return search.upndomain === '' && (search.userfilter || USER_FILTER) === USER_FILTER ? name : undefined;
}
