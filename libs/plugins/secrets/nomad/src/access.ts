import { singleton } from '@coffer/sdk';

/** The connection to Nomad. */
export interface Access {
  /** An HTTP or HTTPS URL. */
  readonly address: string;
  /** A management token. Secret. */
  readonly token: string;
  /** In bytes; 0 for Nomad's own limit. */
  readonly tokenNameMax: number;
  /** PEM. */
  readonly caCert: string;
  readonly clientCert: string;
  /** Secret. */
  readonly clientKey: string;
}

export const access = singleton<Access>('config/access');

export const NOT_CONFIGURED = "the connection to Nomad is not configured: write it to the mount's config/access";
