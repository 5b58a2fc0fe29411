import { DirectoryError } from './directory-error.ts';
import { Directory } from './directory.ts';
import type { DirectoryEntry } from './directory.ts';
import { partsOfDn } from './distinguished-name.ts';
import { filterFrom } from './filter-template.ts';
import type { Inquiry } from './inquiry.ts';
import type { SearchSettings } from './search-fields.ts';
import { sidText } from './sid.ts';

/** A user's groups, as the directory names them. */
export interface DirectoryGroups {
  readonly groups: readonly string[];
  /** What could not be read, if the list may be incomplete. See `checkUnreadableGroups`. */
  readonly unreadable?: string | undefined;
}

interface GroupEntries extends Pick<DirectoryGroups, 'unreadable'> {
  readonly found: readonly DirectoryEntry[];
}

export async function groupsOf(inquiry: Inquiry, userDn: string): Promise<DirectoryGroups> {
  const { config, signal } = inquiry;
  const anonymous = config.search.anonymous_group_search
    ? await Directory.connect(config.directory, signal)
    : undefined;
  try {
    const { found, unreadable } = await entries({ ...inquiry, directory: anonymous ?? inquiry.directory }, userDn);
    return { groups: namesOf(config.search, found), unreadable };
  } finally {
    anonymous?.close();
  }
}

async function entries(inquiry: Inquiry, userDn: string): Promise<GroupEntries> {
  const { config, directory, mount, name } = inquiry;
  const { search } = config;
  if (search.use_token_groups) return tokenGroups(inquiry, userDn);
  if (search.groupfilter === '' || search.groupdn === '') return { found: [] };
  try {
    const found = await directory.search({
      base: search.groupdn,
      filter: filterFrom(search.groupfilter, { UserDN: userDn, Username: name }, mount),
      attributes: [search.groupattr],
      pageSize: search.max_page_size,
      dereference: search.dereference_aliases,
    });
    return { found };
  } catch (error) {
    // A groupdn that does not exist holds no groups. Any other failure may hide some, and fails the login.
    if (!(error instanceof DirectoryError && error.isMissingEntry)) throw error;
    // Directories also report a hidden entry as missing.
    return { found: [], unreadable: 'groupdn' };
  }
}

/** Active Directory tells all groups of a user, nested ones too, by their numbers. */
async function tokenGroups({ config, directory, mount }: Inquiry, userDn: string): Promise<GroupEntries> {
  const only = { filter: '(objectClass=*)', isBaseOnly: true, dereference: config.search.dereference_aliases };
  const [user] = await directory.search({
    ...only,
    base: userDn,
    attributes: ['tokenGroups'],
    binary: ['tokenGroups'],
  });
  const sids = (user?.bytes('tokenGroups') ?? []).map(sidText);
  // Every user has at least a primary group.
  if (sids.length === 0) return { found: [], unreadable: "the user's tokenGroups" };
  const lookUp = (sid: string): Promise<readonly DirectoryEntry[]> =>
    directory.search({ ...only, base: `<SID=${sid}>`, attributes: ['1.1'] }).catch((error: unknown) => {
      // Hidden from the account that searches, or in another domain. Any other failure fails the login.
      if (!(error instanceof DirectoryError && error.isUnreadableEntry)) throw error;
      return [];
    });
  const found = await Promise.all(sids.map(lookUp));
  const skipped = sids.filter((_, index) => found[index]?.length === 0);
  if (skipped.length === 0) return { found: found.flat() };
  mount.log.warn('skipped token groups that cannot be read', { user: userDn, sids: skipped });
  return { found: found.flat(), unreadable: `${String(skipped.length)} of the user's groups` };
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
