import { singleton } from '@coffer/sdk';
import type { ReadableView } from '@coffer/sdk';

/** Auth methods that judge the clients. */
export interface Authenticators {
  readonly cert?: { readonly accessor: string; readonly cert_role?: string };
  readonly userpass?: { readonly accessor: string };
}

/** Stored and shown under these names. A path policy is `sign-verbatim` or `role:NAME`. */
export interface EstConfig {
  readonly enabled: boolean;
  readonly default_mount: boolean;
  /** '' for none. */
  readonly default_path_policy: string;
  readonly label_to_path_policy: Readonly<Record<string, string>>;
  readonly authenticators: Authenticators;
  readonly enable_sentinel_parsing: boolean;
  readonly audit_fields: readonly string[];
  readonly last_updated: string;
}

const USUAL: EstConfig = {
  enabled: false,
  default_mount: false,
  default_path_policy: '',
  label_to_path_policy: {},
  authenticators: {},
  enable_sentinel_parsing: false,
  audit_fields: ['common_name', 'alt_names', 'ip_sans', 'uri_sans'],
  // Go's zero time, for "never".
  last_updated: '0001-01-01T00:00:00Z',
};

export const estConfig = singleton<EstConfig>('config/est');

export const estConfigOf = async (view: ReadableView): Promise<EstConfig> => (await estConfig.get(view)) ?? USUAL;

export const VERBATIM = 'sign-verbatim';

/** @returns undefined for a policy that names no role */
export const roleIn = (policy: string): string | undefined => /^role:(.+)$/.exec(policy)?.[1];

/**
 * The settings, where the paths of a role are served: EST is on, and a policy names it.
 *
 * @param role undefined for the paths that sign any name
 */
export async function servingConfig(view: ReadableView, role: string | undefined): Promise<EstConfig | undefined> {
  const config = await estConfigOf(view);
  const policies = [config.default_path_policy, ...Object.values(config.label_to_path_policy)];
  return config.enabled && policies.includes(role === undefined ? VERBATIM : `role:${role}`) ? config : undefined;
}
