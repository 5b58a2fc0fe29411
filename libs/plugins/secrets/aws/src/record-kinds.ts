import { ROOT_CREDENTIAL_RECORDS } from '@coffer/schedule';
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
import type { Root } from './root.ts';
import type { StaticRole } from './static-role.ts';

const lostRoot = lostRootCredential<Root>(({ accessKey, secretKey }) => ({ username: accessKey, secret: secretKey }));

const lostStaticRole = lostAccountRecord<StaticRole>(
  'static-role',
  ({ username, key }) => ({ username, secret: key }),
  () => "The served key is outdated. Delete the role and the user's access keys, and create the role again.",
);

/** See `EngineType.records`. */
export const records: RecordKinds = {
  config: CONFIGURATION,
  'config/root': { describe: lostRoot },
  'static-role/': { describe: lostStaticRole },
  'role/': { describe: lostAccessRecord('role', 'roles/') },
  'key-user': DERIVED,
  'emptied-user/': DERIVED,
  'retired-keys/': DERIVED,
  ...ROOT_CREDENTIAL_RECORDS,
  ...LEASE_SERVER_RECORDS,
  ...SHARED_SECRET_RECORDS,
};
