import type { MountContext } from '@coffer/sdk';

/** One mount. */
export interface Transit {
  readonly mount: MountContext;
}
