import type { MountContext } from '@coffer/sdk';

/** One mount. */
export interface Ssh {
  readonly mount: MountContext;
  /** Of new RSA keys for which nothing else is asked. */
  readonly rsaBits: number;
}
