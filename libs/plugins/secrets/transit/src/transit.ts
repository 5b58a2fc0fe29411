import type { MountContext } from '@coffer/sdk';
import type { EncryptionCounts } from './encryption/encryption-counts.ts';

/** One mount. */
export interface Transit {
  readonly mount: MountContext;
  readonly encryptions: EncryptionCounts;
}
