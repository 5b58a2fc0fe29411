import { singleton } from '@coffer/sdk';
import type { ReadableView, StorageView } from '@coffer/sdk';

export interface Config {
  /** Renewals need no certificate. */
  readonly disableBinding: boolean;
  readonly enableIdentityAliasMetadata: boolean;
  /** Answers of OCSP servers that are remembered; 0 until it is set, for 100. */
  readonly ocspCacheSize: number;
  /** Whether a failed login returns the name, serial number and key IDs of the client's certificate. */
  readonly enableMetadataOnFailures: boolean;
  /** How many CA certificates of roles stay parsed; 0 for the default, -1 for none. */
  readonly roleCacheSize: number;
  /** Whether logins and renewals fail once a CRL is long overdue: see `deadlineOf`. */
  readonly denyOverdueCrl: boolean;
}

const stored = singleton<Partial<Config>>('config');

const UNSET: Config = {
  disableBinding: false,
  enableIdentityAliasMetadata: false,
  ocspCacheSize: 0,
  enableMetadataOnFailures: false,
  roleCacheSize: 0,
  denyOverdueCrl: true,
};

export const config = {
  ...stored,
  /** Only `false` is stored: a node of data format 7 gives `true` a stricter meaning. */
  put: (view: StorageView, { denyOverdueCrl, ...rest }: Config): void =>
    stored.put(view, denyOverdueCrl ? rest : { ...rest, denyOverdueCrl }),
  get: async (view: ReadableView): Promise<Config> => ({ ...UNSET, ...(await stored.get(view)) }),
};
