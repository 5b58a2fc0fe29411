import { RequestError } from '@coffer/sdk';
import { DirectoryError } from './directory-error.ts';
import { Directory } from './directory.ts';
import type { DirectoryEntry } from './directory.ts';
import { partsOfDn } from './distinguished-name.ts';
import { filterFrom } from './filter-template.ts';
import type { Inquiry } from './inquiry.ts';
import type { SearchSettings } from './search-fields.ts';
import { sidText } from './sid.ts';

/** The names of a user's groups, as the directory has them, and a warning for the response if some were skipped. */
export async function groupsOf(
  inquiry: Inquiry,
  userDn: string,
): Promise<{ readonly groups: readonly string[]; readonly warning?: string }> {
  const skipped: string[] = [];
  const groups = await groupNames(inquiry, userDn, skipped);
  if (skipped.length === 0) return { groups };
  inquiry.mount.log.warn('skipped token groups that cannot be read', { user: userDn, sids: skipped });
  denyUnreadable(inquiry.config, `${String(skipped.length)} of the user's groups`);
  return {
    groups,
    warning: `${String(skipped.length)} of the user's groups cannot be read, so their policies do not apply; set deny_unreadable_groups to fail instead`,
  };
}

function denyUnreadable({ denyUnreadableGroups }: Inquiry['config'], what: string): void {
  if (denyUnreadableGroups)
    throw new RequestError('permission-denied', `${what} cannot be read, and deny_unreadable_groups is set`);
}

async function groupNames(inquiry: Inquiry, userDn: string, skipped: string[]): Promise<readonly string[]> {
  const { config, signal } = inquiry;
  const { search } = config;
  if (!search.anonymous_group_search) return namesOf(search, await entries(inquiry, userDn, skipped));
  const directory = await Directory.connect(config.directory, signal);
  try {
    return namesOf(search, await entries({ ...inquiry, directory }, userDn, skipped));
  } finally {
    directory.close();
  }
}

async function entries(inquiry: Inquiry, userDn: string, skipped: string[]): Promise<readonly DirectoryEntry[]> {
  const { config, directory, mount, name } = inquiry;
  const { search } = config;
  if (search.use_token_groups) return tokenGroups(inquiry, userDn, skipped);
  if (search.groupfilter === '' || search.groupdn === '') return [];
  try {
    return await directory.search({
      base: search.groupdn,
      filter: filterFrom(search.groupfilter, { UserDN: userDn, Username: name }, mount),
      attributes: [search.groupattr],
      pageSize: search.max_page_size,
      dereference: search.dereference_aliases,
    });
  } catch (error) {
    // A groupdn that does not exist holds no groups. Any other failure may hide some, and fails the login.
    if (!(error instanceof DirectoryError && error.isMissingEntry)) throw error;
    // Directories also report a hidden entry as missing.
    denyUnreadable(config, 'groupdn');
    return [];
  }
}

/** Active Directory tells all groups of a user, nested ones too, by their numbers. */
async function tokenGroups(
  { config, directory }: Inquiry,
  userDn: string,
  skipped: string[],
): Promise<readonly DirectoryEntry[]> {
  const only = { filter: '(objectClass=*)', isBaseOnly: true, dereference: config.search.dereference_aliases };
  const [user] = await directory.search({
    ...only,
    base: userDn,
    attributes: ['tokenGroups'],
    binary: ['tokenGroups'],
  });
  const sids = (user?.bytes('tokenGroups') ?? []).map(sidText);
  // Every user has at least a primary group.
  if (sids.length === 0) denyUnreadable(config, "the user's tokenGroups");
  const lookUp = (sid: string): Promise<readonly DirectoryEntry[]> =>
    directory.search({ ...only, base: `<SID=${sid}>`, attributes: ['1.1'] }).catch((error: unknown) => {
      // Hidden from the account that searches, or in another domain. Any other failure fails the login.
      if (!(error instanceof DirectoryError && error.isUnreadableEntry)) throw error;
      return [];
    });
  const found = await Promise.all(sids.map(lookUp));
  skipped.push(...sids.filter((_, index) => found[index]?.length === 0));
  return found.flat();
}

function namesOf(search: SearchSettings, found: readonly DirectoryEntry[]): readonly string[] {
  const names = found.flatMap((entry) => {
    const values = entry.values(search.groupattr);
    return (values.length > 0 ? values : [entry.dn]).map((value) => commonName(search, value));
  });
  return [...new Set(names)].sort();
}

/** Of a distinguished name the common name; any other text as it is. */
function commonName({ use_pre111_group_cn_behavior: isOld }: SearchSettings, text: string): string {
  const part = partsOfDn(text)?.find(({ type }) => (isOld ? type : type.toUpperCase()) === 'CN');
  return part?.value ?? text;
}
