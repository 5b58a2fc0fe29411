import { describeUsers, lostRotationRemedy } from '@coffer/schedule';
import { lostAccessRecord, lostAccountRecord, lostRootCredential } from '@coffer/sdk';
import type { LostWritesDeclaration } from '@coffer/sdk';
import type { Config } from './config.ts';
import type { LibraryAccount } from './library.ts';
import type { StaticRole } from './static-role.ts';

/** See `EngineType.lostWrites`. */
export const lostWrites: LostWritesDeclaration = {
  leaseDetails: ['username'],
  records: {
    config: lostRootCredential<Config>(({ directory }) => ({
      username: directory.bindDn,
      secret: directory.bindPassword,
    })),
    'static-role/': lostAccountRecord<StaticRole>(
      'static-role',
      (role) => {
        const { username, alternate_username: alternateUsername } = describeUsers(role);
        const { password, nextPassword, alternation } = role;
        return { username, alternateUsername, secret: [password, nextPassword, alternation?.idle.password ?? ''] };
      },
      lostRotationRemedy,
    ),
    'library-account/': lostAccountRecord<LibraryAccount>(
      'library-account',
      ({ username, password, nextPassword }) => ({ username, secret: [password, nextPassword] }),
      () => 'The stored password is outdated. Check the account out and in, which rotates it.',
    ),
    'role/': lostAccessRecord('role', 'role/'),
    'library/': lostAccessRecord('library'),
    'leased-account/': null,
    'managed-entry/': null,
    'shared-secret/': null,
    'retired-credentials/': null,
    'fallback-credentials/': null,
    'former-config/': null,
  },
};
