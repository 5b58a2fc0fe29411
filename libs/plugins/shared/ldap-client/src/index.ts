export { Directory } from './directory.ts';
export type { AttributeChange, AttributeValues, Dereference, DirectoryEntry, DirectorySearch } from './directory.ts';
export { DirectoryPool } from './directory-pool.ts';
export { DownServers } from './down-servers.ts';
export { DirectoryError } from './directory-error.ts';
export {
  describeDirectory,
  directoryFields,
  directoryServer,
  directorySettings,
  leadsElsewhere,
  withDefaultTimeouts,
} from './directory-fields.ts';
export type { DirectorySettings } from './directory-fields.ts';
export { SEARCH_DEFAULTS, USER_FILTER, searchFields, searchSettings } from './search-fields.ts';
export type { SearchSettings } from './search-fields.ts';
export { bindAccountUse, canonicalDn, directoryAccount } from './directory-accounts.ts';
export { partsOfDn } from './distinguished-name.ts';
export type { DnPart } from './distinguished-name.ts';
export { escapeDnValue, escapeFilterValue } from './escape.ts';
export { DEFAULT_PEOPLE, changedPeople, describePeople, peopleFields } from './people-config.ts';
export type { PeopleConfig } from './people-config.ts';
export type { Inquiry } from './inquiry.ts';
export {
  bindServiceUser,
  composedName,
  dnByPrincipalName,
  findUser,
  hasServiceUser,
  isSearched,
  predictAliasName,
  refusesUser,
} from './find-user.ts';
export { groupsOf } from './directory-groups.ts';
export { beforeDeadline } from './before-deadline.ts';
export { endGracePeriod } from './active-directory.ts';
export {
  bindPasswords,
  boundDn,
  changeOwnPassword,
  revokePreviousBindPassword,
  rotateBindPassword,
  rotationState,
} from './bind-password.ts';
export type { BindAccount, RotatingConfig } from './bind-password.ts';
export {
  bindCredential,
  hasNewRotationUrl,
  rootBindPassword,
  withBindPassword,
  withValidBindPassword,
} from './retired-bind-password.ts';
export { defineBindRotation } from './rotate-root.path.ts';
export type { BindRotation } from './rotate-root.path.ts';
export { SCHEMAS } from './password-changes.ts';
export type { Schema } from './password-changes.ts';
export type { DirectoryGroups } from './directory-groups.ts';
export { checkUnreadableGroups } from './unreadable-groups.ts';
