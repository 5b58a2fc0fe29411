import { ROOT_CREDENTIAL_RECORDS, describeUsers, lostRotationRemedy } from '@coffer/schedule';
import {
  CONFIGURATION,
  DERIVED,
  LEASE_SERVER_RECORDS,
  SHARED_SECRET_RECORDS,
  lostAccessRecord,
  lostAccountRecord,
  lostRootCredential,
} from '@coffer/sdk';
import type { RecordKinds } from '@coffer/sdk';
import type { Config } from './config.ts';
import type { LibraryAccount } from './library.ts';
import type { StaticRole } from './static-role.ts';

const lostConfig = lostRootCredential<Config>(({ directory }) => ({
  username: directory.bindDn,
  secret: directory.bindPassword,
}));

const lostStaticRole = lostAccountRecord<StaticRole>(
  'static-role',
  (role) => {
    const { username, alternate_username: alternateUsername } = describeUsers(role);
    const { password, nextPassword, alternation } = role;
    return { username, alternateUsername, secret: [password, nextPassword, alternation?.idle.password ?? ''] };
  },
  lostRotationRemedy,
);

const lostLibraryAccount = lostAccountRecord<LibraryAccount>(
  'library-account',
  ({ username, password, nextPassword }) => ({ username, secret: [password, nextPassword] }),
  () => 'The stored password is outdated. Check the account out and in, which rotates it.',
);

/** See `EngineType.records`. */
export const records: RecordKinds = {
  config: { ...CONFIGURATION, describe: lostConfig },
  'static-role/': { describe: lostStaticRole },
  'library-account/': { describe: lostLibraryAccount },
  'role/': { describe: lostAccessRecord('role', 'role/') },
  'library/': { describe: lostAccessRecord('library') },
  'leased-account/': DERIVED,
  'managed/': DERIVED,
  'managed-entry/': DERIVED,
  ...ROOT_CREDENTIAL_RECORDS,
  ...LEASE_SERVER_RECORDS,
  ...SHARED_SECRET_RECORDS,
};
