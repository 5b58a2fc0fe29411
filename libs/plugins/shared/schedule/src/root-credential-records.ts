import { DERIVED } from '@coffer/sdk';
import type { RecordKinds } from '@coffer/sdk';

/** What a mount that rotates its own credential stores beside its configuration. */
export const ROOT_CREDENTIAL_RECORDS: RecordKinds = {
  'retired-credentials/': DERIVED,
  'fallback-credentials/': DERIVED,
  'root-rotation-status': DERIVED,
};
