import { lostAccessRecord, lostRootCredential } from '@coffer/sdk';
import type { LostWritesDeclaration } from '@coffer/sdk';
import type { LdapConfig } from './config.ts';

/** See `EngineType.lostWrites`. */
export const lostWrites: LostWritesDeclaration = {
  records: {
    config: lostRootCredential<LdapConfig>(({ directory }) => ({
      username: directory.bindDn,
      secret: directory.bindPassword,
    })),
    'user/': lostAccessRecord('user'),
    'group/': lostAccessRecord('group'),
    'retired-credentials/': null,
    'fallback-credentials/': null,
  },
};
