import { DERIVED, ROLLED_BACK, settingsAt } from '@coffer/sdk';
import type { RecordKinds } from '@coffer/sdk';
import { SCHEDULES, SCHEDULE_RESULTS, UNVERIFIED_SNAPSHOTS } from './cluster/snapshot-schedule.ts';
import { VERSIONS } from './monitoring/version-history.ts';
import { ROTATION_CONFIG_KEY } from './seal/barrier-rotation.ts';
import { SHARE_BACKUP_KEYS } from './seal/rekey.path.ts';

/** What the `sys/` mount stores in its own view. */
export const systemRecordKinds: RecordKinds = {
  [SCHEDULES]: { search: settingsAt(`storage/${SCHEDULES}`) },
  // The scheduler writes these two by itself, so nobody has a change to repeat.
  [SCHEDULE_RESULTS]: DERIVED,
  [UNVERIFIED_SNAPSHOTS]: DERIVED,
  [ROTATION_CONFIG_KEY]: ROLLED_BACK,
  [VERSIONS]: ROLLED_BACK,
  'check-acknowledgements/': ROLLED_BACK,
  'config/': ROLLED_BACK,
  'plugin-runtimes/': ROLLED_BACK,
  ...Object.fromEntries(SHARE_BACKUP_KEYS.map((key) => [key, ROLLED_BACK])),
};
