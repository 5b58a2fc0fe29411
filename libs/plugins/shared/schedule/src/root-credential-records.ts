import { DERIVED, DERIVED_KEPT } from '@coffer/sdk';
import type { RecordKinds } from '@coffer/sdk';

/** What a mount that rotates its own credential stores beside its configuration. */
export const ROOT_CREDENTIAL_RECORDS: RecordKinds = {
  'retired-credentials/': DERIVED_KEPT,
  'fallback-credentials/': DERIVED_KEPT,
  'root-rotation-status': DERIVED,
};
