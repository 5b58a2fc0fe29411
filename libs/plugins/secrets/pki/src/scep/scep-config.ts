import { rejectInFipsMode, singleton } from '@coffer/sdk';
import type { ReadableView } from '@coffer/sdk';

/** Stored and returned under these names. */
export interface ScepConfig {
  readonly enabled: boolean;
  /** `sign-verbatim`, `role:NAME`, or '' to serve only the paths of roles. */
  readonly default_path_policy: string;
  readonly authenticators: {
    readonly cert?: { readonly accessor: string; readonly cert_role?: string };
    readonly scep?: { readonly accessor: string; readonly scep_role?: string };
  };
  readonly allowed_encryption_algorithms: readonly string[];
  readonly allowed_digest_algorithms: readonly string[];
  readonly restrict_ca_chain_to_issuer: boolean;
  readonly log_level: string;
  readonly last_updated: string;
}

const DEFAULTS: ScepConfig = {
  enabled: false,
  default_path_policy: '',
  authenticators: {},
  allowed_encryption_algorithms: ['aes128-cbc', 'aes256-cbc'],
  allowed_digest_algorithms: ['sha-256', 'sha-384', 'sha-512'],
  restrict_ca_chain_to_issuer: false,
  log_level: '',
  last_updated: '0001-01-01T00:00:00Z',
};

export const scepConfig = singleton<ScepConfig>('config/scep');

export const scepConfigOf = async (view: ReadableView): Promise<ScepConfig> => (await scepConfig.get(view)) ?? DEFAULTS;

export const rejectScepInFipsMode = (): void =>
  rejectInFipsMode('SCEP (RSA PKCS #1 v1.5 encryption)', 'use EST or ACME');
