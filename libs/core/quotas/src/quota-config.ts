import { parseFrozen } from '@coffer/core-records';

/** Settings of all rate limit quotas, as stored and as the API shows them. */
export interface QuotaConfig {
  readonly enable_rate_limit_audit_logging: boolean;
  readonly enable_rate_limit_response_headers: boolean;
  /** Below each namespace. */
  readonly rate_limit_exempt_paths: readonly string[];
  /** Beginning with the path of a namespace. */
  readonly absolute_rate_limit_exempt_paths: readonly string[] | null;
}

/** Until somebody writes other ones. What brings a node into service must answer while others ask too much. */
export const DEFAULT_CONFIG: QuotaConfig = {
  enable_rate_limit_audit_logging: false,
  enable_rate_limit_response_headers: false,
  rate_limit_exempt_paths: [
    'sys/generate-recovery-token/attempt',
    'sys/generate-recovery-token/update',
    'sys/generate-root/attempt',
    'sys/generate-root/update',
    'sys/health',
    'sys/seal-status',
    'sys/unseal',
  ],
  absolute_rate_limit_exempt_paths: null,
};

export function parseConfig(bytes: Uint8Array): QuotaConfig {
  return parseFrozen(bytes) as QuotaConfig;
}
