import { singleton } from '@coffer/sdk';
import type { AclTokenConfig } from '@coffer/sdk';

/** The connection to Nomad. */
export interface Access extends AclTokenConfig {
  /** An HTTP or HTTPS URL. */
  readonly address: string;
  /** In bytes; 0 for Nomad's own limit. */
  readonly tokenNameMax: number;
}

export const access = singleton<Access>('config/access');

export const NOT_CONFIGURED = "the connection to Nomad is not configured: write it to the mount's config/access";
