import { lostAccessRecord, lostAccountRecord, lostRootCredential } from '@coffer/sdk';
import type { LostWritesDeclaration } from '@coffer/sdk';
import type { Root } from './root.ts';
import type { StaticRole } from './static-role.ts';

/** See `EngineType.lostWrites`. */
export const lostWrites: LostWritesDeclaration = {
  leaseDetails: ['username'],
  records: {
    'config/root': lostRootCredential<Root>(({ accessKey, secretKey }) => ({ username: accessKey, secret: secretKey })),
    'static-role/': lostAccountRecord<StaticRole>(
      'static-role',
      ({ username, key }) => ({ username, secret: key }),
      () => "The served key is outdated. Delete the role and the user's access keys, and create the role again.",
    ),
    'role/': lostAccessRecord('role', 'roles/'),
    'retired-credentials/': null,
    'fallback-credentials/': null,
    'former-config/': null,
    'key-user': null,
  },
};
