import { encodeJson, parseFrozen } from '@coffer/core-records';
import type { Meter, QuotaNamespace, TenantQuota, TenantResource } from '@coffer/core-api';
import { RequestError } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';

export const UNLIMITED = -1;

const DEFAULTS_KEY = 'sys/quotas/tenant-defaults';
const DEFAULTS: TenantQuota = {
  storage_bytes: 4 * 1024 ** 3,
  mounts: 20_000,
  namespaces: 20_000,
  tokens: 2_000_000,
  plugin_processes: 20,
};

/** The quota that new namespaces get. */
export const readDefaults = async (tx: Transaction): Promise<TenantQuota> =>
  ((await tx.getParsed(DEFAULTS_KEY, parseFrozen)) as TenantQuota | undefined) ?? DEFAULTS;

export const writeDefaults = (tx: Transaction, quota: TenantQuota): void => tx.put(DEFAULTS_KEY, encodeJson(quota));

/** A namespace's own limit; infinite if it has none. */
export function limitOf({ quota }: QuotaNamespace, resource: TenantResource): number {
  return !quota || quota[resource] === UNLIMITED ? Number.POSITIVE_INFINITY : quota[resource];
}

/** A limit that has no room for a request. */
export interface Violation {
  readonly namespace: QuotaNamespace;
  readonly resource: TenantResource;
  readonly used: number;
  /** False if `used` is a lower bound. */
  readonly isKnown: boolean;
}

/** Names the quota, the limit and the usage. */
export const describeViolation = ({ namespace, resource, used, isKnown }: Violation): string =>
  `tenant quota exceeded: "${namespace.path}" has max_${resource}=${String(limitOf(namespace, resource))} ` +
  `and uses ${isKnown ? '' : 'at least '}${String(used)}`;

/** Counts a violation. @throws RequestError `tenant-quota-exceeded` */
export function reject(meter: Meter, violation: Violation, needed: number, suffix = ''): never {
  meter.count('quota.tenant.violation', { namespace: violation.namespace.path, resource: violation.resource });
  throw new RequestError(
    'tenant-quota-exceeded',
    `${describeViolation(violation)}; the request needs ${String(needed)} more. ` +
      `Delete or revoke what is no longer needed, or ask an operator to raise the limit${suffix}`,
  );
}
