import { ROOT_CREDENTIAL_RECORDS } from '@coffer/schedule';
import { lostKeyConfig } from '@coffer/schedule/google';
import {
  CONFIGURATION,
  DERIVED,
  LEASE_SERVER_RECORDS,
  SHARED_SECRET_RECORDS,
  lostAccessRecord,
  lostAccountRecord,
  lostVersions,
} from '@coffer/sdk';
import type { LostObject, LostRecord, LostRecordDescriber, RecordKinds } from '@coffer/sdk';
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

async function lostGrants(record: LostRecord): Promise<readonly LostObject[]> {
  const [replaced = [], surviving = []] = await lostVersions<readonly Grant[]>(record);
  const names = without(replaced, surviving).map((grant) => `${describeGrant(grant)} for ${record.name}`);
  return names.map((name) => ({ ...LEFT, type: 'binding', name, change: 'created' }));
}

async function lostCleanup(record: LostRecord): Promise<LostObject | undefined> {
  const [item, surviving] = await lostVersions<CleanupItem>(record);
  return item && !surviving ? { ...LEFT, type: item.type, name: item.name, change: 'created' } : undefined;
}

/** See `EngineType.records`. */
export const records: RecordKinds = {
  config: { ...CONFIGURATION, describe: lostKeyConfig },
  'roleset/': { describe: lostAccount('roleset', 'rotate') },
  'static-account/': { describe: lostAccount('static-account', 'rotate-key') },
  'impersonated-account/': { describe: lostAccessRecord('impersonated-account', 'impersonated-account/') },
  'grants/': { describe: lostGrants },
  'cleanup/': { describe: lostCleanup },
  'deleted-account/': DERIVED,
  ...ROOT_CREDENTIAL_RECORDS,
  ...LEASE_SERVER_RECORDS,
  ...SHARED_SECRET_RECORDS,
};
