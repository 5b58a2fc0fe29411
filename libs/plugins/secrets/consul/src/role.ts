import { collection } from '@coffer/sdk';
import type { Place } from './consul-api.ts';

export const TOKEN_TYPES = ['client', 'management'] as const;

/** What new tokens may do, by the names that Consul knows. */
export interface Role extends Place {
  readonly tokenType: (typeof TOKEN_TYPES)[number];
  readonly policies: readonly string[];
  readonly consulRoles: readonly string[];
  /** `SERVICE` or `SERVICE:DATACENTER,DATACENTER`, with `;` between them. */
  readonly serviceIdentities: string;
  /** `NODE:DATACENTER`. */
  readonly nodeIdentities: readonly string[];
  /** Rules of a legacy ACL token, in base64. Consul 1.11 removed such tokens, so none is issued for the role. */
  readonly legacyPolicy?: string;
  readonly isLocal: boolean;
  /** 0: the mount's. */
  readonly ttlSeconds: number;
  readonly maxTtlSeconds: number;
  readonly isSharedPerEntity: boolean;
}

export const NO_LEGACY_TOKENS =
  'policy: Consul 1.11 removed legacy ACL tokens, so this role issues no token: name policies in consul_policies';

export const roles = collection<Role>('role/');
