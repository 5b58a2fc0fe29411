import type { NamespaceRef } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';

/** What a tenant quota limits, by the names of the API. */
export const TENANT_RESOURCES = ['storage_bytes', 'mounts', 'namespaces', 'tokens', 'plugin_processes'] as const;
export type TenantResource = (typeof TENANT_RESOURCES)[number];

/** Limits that a namespace shares with its descendants. -1 is no limit. */
export type TenantQuota = Readonly<Record<TenantResource, number>>;

/** What quotas need to know of a namespace. */
export interface QuotaNamespace extends NamespaceRef {
  readonly quota?: TenantQuota | undefined;
  /** The path of the namespace whose token created it; undefined for the root namespace, or if it is not recorded. */
  readonly creatorPath?: string | undefined;
}

/** External plugin processes of a namespace and its descendants. */
export interface PluginProcessCount {
  readonly current: number;
  /** Replaced by a reload, and still running. */
  readonly retired: number;
}

/** The terms of a login that exceeds a quota. */
export interface GraceLogin {
  readonly ttlSecondsMax: number;
  readonly warning: string;
}

/** Tenant quotas, as other parts use them. Stored resources are checked at each commit, without a call. */
export interface TenantQuotas {
  /** The quota of a new child of `parent`: the defaults, unless it inherits one. */
  initialQuota(tx: Transaction, parent: NamespaceRef): Promise<TenantQuota | undefined>;
  /**
   * Marks a transaction as a login, which may exceed a quota so that the tenant can clean up.
   *
   * @param client the entity, or the auth mount for a login without one
   * @returns undefined while there is room
   */
  admitLogin(
    tx: Transaction,
    namespace: NamespaceRef,
    client: string,
    storesToken: boolean,
  ): Promise<GraceLogin | undefined>;
  /**
   * On the active node: what all other usage tallies leave to one of a namespace. Infinite without a storage limit.
   *
   * @param ownBytes what that tally has stored
   */
  tallyRoomBytes(namespace: NamespaceRef, ownBytes: number): Promise<number>;
  /** A check to call in the turn that starts a plugin process. It throws RequestError `tenant-quota-exceeded`. */
  processCheck(namespace: NamespaceRef): Promise<() => void>;
}
