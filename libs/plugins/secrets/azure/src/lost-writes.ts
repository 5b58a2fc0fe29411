import { lostSecretConfig } from '@coffer/schedule/azure';
import { lostAccessRecord, lostVersions } from '@coffer/sdk';
import type { LostWritesDeclaration } from '@coffer/sdk';
import type { Role } from './role.ts';

/** See `EngineType.lostWrites`. */
export const lostWrites: LostWritesDeclaration = {
  leaseDetails: ['objects'],
  records: {
    config: lostSecretConfig,
    'role/': async (record) => {
      const object = lostAccessRecord('role', 'roles/')(record);
      const [replaced] = await lostVersions<Role>(record);
      if (!replaced?.persistent) return object;
      const remedy = 'In Azure, undo what this write did to the application of persist_app. Then write the role again.';
      return { ...object, impact: 'external', remedy, details: { objects: replaced.persistent.objects } };
    },
    'retired-credentials/': null,
    'fallback-credentials/': null,
    'former-config/': null,
    'deletions/': null,
    'secret-renewal': null,
  },
};
