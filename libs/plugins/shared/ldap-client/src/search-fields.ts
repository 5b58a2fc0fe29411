import { badRequest, field } from '@coffer/sdk';
import type { FieldValues } from '@coffer/sdk';
import type { Dereference } from './directory.ts';

const DEREFERENCES: readonly Dereference[] = ['never', 'finding', 'searching', 'always'];

/** How users and groups are found, beside `directoryFields`. They are stored and shown under these names. */
export const searchFields = {
  userdn: field.string('Base DN of user searches, and the suffix of a user DN for a direct bind.', {
    display: { name: 'User DN' },
  }),
  userattr: field.lowerCaseString('Attribute that holds the username.', {
    display: { name: 'User Attribute', value: 'cn' },
  }),
  userfilter: field.string('Template of the filter that finds a user, with {{.UserAttr}} and {{.Username}}.', {
    display: { name: 'User Search Filter' },
  }),
  upndomain: field.string('Active Directory UPN domain: users bind as NAME@DOMAIN.', {
    display: { name: 'User Principal (UPN) Domain' },
  }),
  enable_samaccountname_login: field.bool('Whether users of upndomain may log in by sAMAccountName, too.'),
  discoverdn: field.bool('Whether to find the user DN by an anonymous search when binddn is not set.', {
    display: { name: 'Discover DN' },
  }),
  deny_null_bind: field.bool(
    'Whether to reject empty passwords, which many LDAP servers accept as an unauthenticated bind.',
  ),
  groupdn: field.string('Base DN of group searches.', { display: { name: 'Group DN' } }),
  groupfilter: field.string(
    'Template of the filter that finds the groups of a user, with {{.UserDN}} and {{.Username}}.',
    {
      display: { name: 'Group Filter' },
    },
  ),
  groupattr: field.string('Attribute of the search results that holds the group names.', {
    display: { name: 'Group Attribute', value: 'cn' },
  }),
  anonymous_group_search: field.bool('Whether to search for groups with an anonymous bind.', {
    display: { name: 'Anonymous group search' },
  }),
  use_token_groups: field.bool(
    'Whether to read groups, including nested ones, from the Active Directory tokenGroups attribute.',
  ),
  use_pre111_group_cn_behavior: field.bool('Whether only an uppercase CN names a group, as in Vault before 1.1.1.'),
  max_page_size: field.int('Page size of group searches; 0 disables paging.'),
  dereference_aliases: field.string('When the LDAP server dereferences aliases in a search.', {
    allowedValues: DEREFERENCES,
  }),
  case_sensitive_names: field.bool('Whether user and group names are case-sensitive.'),
  username_as_alias: field.bool('Whether the entity alias name is the username as it was entered.'),
  password_policy: field.string('Password policy that generates the new password when bindpass is rotated.', {
    secret: false,
  }),
};

export const USER_FILTER = '({{.UserAttr}}={{.Username}})';

/** Vault's defaults. */
export const SEARCH_DEFAULTS = {
  userdn: '',
  userattr: 'cn',
  userfilter: USER_FILTER,
  upndomain: '',
  enable_samaccountname_login: false,
  discoverdn: false,
  deny_null_bind: true,
  groupdn: '',
  groupfilter: '(|(memberUid={{.Username}})(member={{.UserDN}})(uniqueMember={{.UserDN}}))',
  groupattr: 'cn',
  anonymous_group_search: false,
  use_token_groups: false,
  use_pre111_group_cn_behavior: false,
  max_page_size: 0,
  dereference_aliases: 'never' as Dereference,
  case_sensitive_names: false,
  username_as_alias: false,
  password_policy: '',
} satisfies Readonly<Record<keyof typeof searchFields, unknown>>;

export type SearchSettings = Readonly<typeof SEARCH_DEFAULTS>;

/** The former settings, with the fields that were sent in place of them. @throws RequestError */
export function searchSettings(
  sent: FieldValues<typeof searchFields>,
  before: SearchSettings = SEARCH_DEFAULTS,
): SearchSettings {
  const given = Object.keys(searchFields).flatMap((name) => {
    const value = sent[name as keyof SearchSettings];
    return value === undefined ? [] : [[name, value]];
  });
  const merged: SearchSettings = { ...before, ...(Object.fromEntries(given) as Partial<SearchSettings>) };
  const settings =
    sent.dereference_aliases === '' ? { ...merged, dereference_aliases: SEARCH_DEFAULTS.dereference_aliases } : merged;
  if (!DEREFERENCES.includes(settings.dereference_aliases))
    throw badRequest(`invalid 'dereference_aliases': expected one of ${DEREFERENCES.join(', ')}`);
  return settings;
}
