import { lostKeyConfig } from '@coffer/schedule/google';
import { lostAccessRecord, lostAccountRecord, lostVersions } from '@coffer/sdk';
import type { LostRecordDescriber, LostWritesDeclaration } from '@coffer/sdk';
import type { Account, Kind } from './account.ts';
import type { CleanupItem } from './cleanup-item.ts';
import { describeGrant, without } from './grants.ts';
import type { Grant } from './grants.ts';

const lostAccount = (kind: Kind, action: string): LostRecordDescriber =>
  lostAccountRecord<Account>(
    kind,
    ({ email, tokenKey }) => ({ username: email, secret: [email, tokenKey?.name] }),
    (name) => `Write ${kind}/${name}/${action}. In Google Cloud, delete what the lost rotation created.`,
  );

const LEFT = { impact: 'external', remedy: 'Remove it in Google Cloud unless it is in use.' } as const;

/** See `EngineType.lostWrites`. */
export const lostWrites: LostWritesDeclaration = {
  leaseDetails: ['keyName'],
  records: {
    config: lostKeyConfig,
    'roleset/': lostAccount('roleset', 'rotate'),
    'static-account/': lostAccount('static-account', 'rotate-key'),
    'impersonated-account/': lostAccessRecord('impersonated-account', 'impersonated-account/'),
    'grants/': async (record) => {
      const [replaced = [], surviving = []] = await lostVersions<readonly Grant[]>(record);
      const names = without(replaced, surviving).map((grant) => `${describeGrant(grant)} for ${record.name}`);
      return names.map((name) => ({ ...LEFT, type: 'binding', name, change: 'created' }));
    },
    'cleanup/': async (record) => {
      const [item, surviving] = await lostVersions<CleanupItem>(record);
      return item && !surviving ? { ...LEFT, type: item.type, name: item.name, change: 'created' } : undefined;
    },
    'deleted-account/': null,
    'retired-credentials/': null,
    'fallback-credentials/': null,
    'former-config/': null,
  },
};
