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
      ({ username, password, nextPassword }) => ({ username, secret: [password, nextPassword] }),
      (name) => `The served password is outdated. Write rotate-role/${name} in this mount.`,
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
