import {
  DirectoryError,
  bindServiceUser,
  composedName,
  dnByPrincipalName,
  findUser,
  groupsOf,
  hasServiceUser,
  isSearched,
  refusesUser,
} from '@coffer/ldap-client';
import type { DirectoryEntry, DirectoryGroups, Inquiry, PeopleConfig, SearchSettings } from '@coffer/ldap-client';
import { RequestError, badRequest } from '@coffer/sdk';
import type { Asker, RequestContext } from '@coffer/sdk';
import type { Ldap } from './ldap.ts';

export interface Credentials {
  /** As `userName` spells it. */
  readonly name: string;
  readonly password: string;
}

/** What the directory tells of a user whose password is right. */
export interface Person extends DirectoryGroups {
  /** By which the entity is known. */
  readonly aliasName: string;
}

/** The same for unknown names and for wrong passwords. */
export const refusal = (): RequestError =>
  new RequestError('invalid-credentials', 'ldap operation failed: failed to bind as user', {
    detail: { type: 'wrong-password' },
  });

interface Asking extends Inquiry, Pick<RequestContext, 'account'> {
  readonly ldap: Ldap;
}

/**
 * Asks a directory for a user: finds the entry, tries the password, and looks for the groups.
 *
 * @throws RequestError: `invalid-credentials`, or `bad-request` with what is wrong with the directory
 */
export async function personOf(
  ldap: Ldap,
  config: PeopleConfig,
  { name, password }: Credentials,
  { request: client, account }: Pick<RequestContext, 'account'> & { readonly request: Asker },
): Promise<Person> {
  const { mount } = ldap;
  try {
    return await ldap.directories.use(config.directory, client, (directory, signal) =>
      ask({ ldap, mount, config, directory, name, signal, account }, password),
    );
  } catch (error) {
    if (!(error instanceof DirectoryError)) throw error;
    ldap.noteTrouble(error);
    throw badRequest(error.message);
  }
}

async function ask(asking: Asking, password: string): Promise<Person> {
  const { config, name } = asking;
  const { search } = config;
  const isFound = isSearched(config);
  const entry = isFound ? await findUser(asking) : undefined;
  const dn = isFound ? entry?.dn : composedName(search, name);
  await prove(asking, dn, password);
  if (hasServiceUser(config)) await bindServiceUser(asking);
  const userDn = !isFound && search.upndomain !== '' ? await dnByPrincipalName(asking) : dn;
  return { ...(await groupsOf(asking, userDn ?? '')), aliasName: aliasNameOf(search, name, entry) };
}

/**
 * Tries the password. A name that nobody has takes the same way, and so does a user who had too many wrong ones.
 *
 * @throws RequestError `invalid-credentials`
 */
async function prove(asking: Asking, dn: string | undefined, password: string): Promise<void> {
  const { config, directory, ldap, mount, signal } = asking;
  // A composed name says no more than the typed one, which is counted anyway.
  const account = dn !== undefined && isSearched(config) ? asking.account?.(dn) : undefined;
  if (dn === undefined || account?.isBarred()) {
    const nobody = composedName({ ...config.search, upndomain: '' }, mount.random.base62(16));
    await isTaken(ldap.bindTimes.imitate(() => directory.bind(nobody, password), signal));
    throw refusal();
  }
  const isRight = await isTaken(ldap.bindTimes.measure(() => directory.bind(dn, password)));
  if (!(account?.admits(isRight) ?? isRight)) throw refusal();
}

/** @throws DirectoryError for all but a refusal of the user */
async function isTaken(bind: Promise<void>): Promise<boolean> {
  try {
    await bind;
    return true;
  } catch (error) {
    if (refusesUser(error)) return false;
    throw error;
  }
}

/** @throws RequestError where the entry names its user by no value or by several */
function aliasNameOf(search: SearchSettings, name: string, entry: DirectoryEntry | undefined): string {
  if (search.username_as_alias) return name;
  if (!entry) return composedName(search, name);
  const [value = '', ...others] = entry.values(search.userattr);
  if (value === '' || others.length > 0)
    throw badRequest(`LDAP entity alias attribute ${search.userattr} empty or not unique for entity alias mapping`);
  return value;
}
