import { lostAccessRecord, lostAccountRecord, lostRootCredential } from '@coffer/sdk';
import type { LostWritesDeclaration } from '@coffer/sdk';
import type { Connection } from './connection.ts';
import type { StaticRole } from './static-role.ts';

/** See `EngineType.lostWrites`. */
export const lostWrites: LostWritesDeclaration = {
  leaseDetails: ['username'],
  records: {
    'config/': lostRootCredential<Connection>(({ details, nextPassword }) => ({
      username: details.username,
      secret: [details.password, nextPassword],
    })),
    'static-role/': lostAccountRecord<StaticRole>(
      'static-role',
      ({ username, password, nextPassword, privateKey }) => ({
        username,
        secret: [password, nextPassword, privateKey],
      }),
      (name) => `The served password is outdated. Write rotate-role/${name} in this mount.`,
    ),
    'role/': lostAccessRecord('role', 'roles/'),
    'named-user/': null,
    'former-config/': null,
    'former-role/': null,
    'delayed-sessions/': null,
    'reported-rights/': null,
    'shared-secret/': null,
    'retired-credentials/': null,
    'fallback-credentials/': null,
  },
};
