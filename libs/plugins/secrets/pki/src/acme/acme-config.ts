import { isOpenAddress, isPrivateBlock, openedOf, singleton } from '@coffer/sdk';
import type { MountContext, ReadableView } from '@coffer/sdk';

export const EAB_POLICIES = ['not-required', 'new-account-required', 'always-required'] as const;

/** Stored and shown under these names. */
export interface AcmeConfig {
  readonly enabled: boolean;
  readonly allowed_issuers: readonly string[];
  readonly allowed_roles: readonly string[];
  readonly allow_role_ext_key_usage: boolean;
  /** `forbid`, `sign-verbatim` or `role:NAME`. */
  readonly default_directory_policy: string;
  /** Address and port; '' for the servers of the system. */
  readonly dns_resolver: string;
  readonly eab_policy: (typeof EAB_POLICIES)[number];
  /** In seconds. */
  readonly max_ttl: number;
  /** Blocks of private addresses where challenges may be looked for. */
  readonly allowed_internal_addresses: readonly string[];
  /** Where there are any, challenges are validated only within these blocks. Null until written, as in Vault. */
  readonly challenge_permitted_ip_ranges: readonly string[] | null;
  /** Challenges are never validated within these. */
  readonly challenge_excluded_ip_ranges: readonly string[] | null;
}

const USUAL: AcmeConfig = {
  enabled: false,
  allowed_issuers: ['*'],
  allowed_roles: ['*'],
  allow_role_ext_key_usage: false,
  default_directory_policy: 'sign-verbatim',
  dns_resolver: '',
  eab_policy: 'not-required',
  max_ttl: 90 * 86_400,
  allowed_internal_addresses: [],
  challenge_permitted_ip_ranges: null,
  challenge_excluded_ip_ranges: null,
};

export const acmeConfig = singleton<AcmeConfig>('config/acme');

export const acmeConfigOf = async (view: ReadableView): Promise<AcmeConfig> => ({
  ...USUAL,
  ...(await acmeConfig.get(view)),
});

/** The address in `dns_resolver`. */
export const resolverHost = (text: string): string => text.replace(/:\d+$/, '').replace(/^\[|\]$/g, '');

/** The permitted ranges that also open addresses. A wider one, such as 0.0.0.0/0, only restricts. */
export const permittedPrivateRanges = (config: AcmeConfig): readonly string[] =>
  (config.challenge_permitted_ip_ranges ?? []).filter(isPrivateBlock);

/** As far as it counts: the root namespace may have closed addresses since, or the mount may have left it. */
export async function configInEffect({ system, view }: MountContext): Promise<AcmeConfig> {
  const config = await acmeConfigOf(view);
  const isOpen = isOpenAddress(resolverHost(config.dns_resolver), await system.openedAddresses());
  // A private range that is permitted needs no second entry in a setting that Vault's users do not know.
  const internal = [...config.allowed_internal_addresses, ...permittedPrivateRanges(config)];
  return {
    ...config,
    allowed_internal_addresses: await openedOf(system, internal),
    dns_resolver: isOpen ? config.dns_resolver : '',
  };
}

/** The role for clients that name none; undefined where the policy is another one. */
export const defaultRoleName = ({ default_directory_policy: policy }: AcmeConfig): string | undefined =>
  policy.startsWith('role:') ? policy.slice('role:'.length) : undefined;

/** Whether a list of names allows all: `*` stands alone. */
export const allowsAll = (names: readonly string[]): boolean => names.length === 1 && names[0] === '*';
