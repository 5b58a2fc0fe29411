import { TENANT_RESOURCES } from '@coffer/core-api';
import type { QuotaNamespace } from '@coffer/core-api';
import { loopShare } from '@coffer/kernel';
import { gauge } from '@coffer/metrics';
import type { Reading } from '@coffer/metrics';
import type { NamespaceRef } from '@coffer/sdk';
import type { NodeServices } from '../services.ts';

/** Short, since a slow survey delays the next one. */
const COUNT_WAIT_MS = 20;

/** Limit and usage of the quotas that apply to the namespaces, the fullest first. Unknown usage has no reading. */
export async function tenantReadings(
  { tenantQuotas }: NodeServices,
  namespaces: readonly NamespaceRef[],
  seriesMax: number,
): Promise<readonly Reading[]> {
  const limited = new Map<string, QuotaNamespace>();
  for (const namespace of namespaces) {
    await loopShare();
    for (const each of await tenantQuotas.lineage(namespace)) if (each.quota) limited.set(each.id, each);
  }
  const series: { readonly share: number; readonly readings: readonly Reading[] }[] = [];
  for (const namespace of limited.values()) {
    await loopShare();
    await tenantQuotas.count(namespace, COUNT_WAIT_MS);
    const usage = tenantQuotas.usage(namespace);
    for (const resource of TENANT_RESOURCES) {
      const [limit = -1, used] = [namespace.quota?.[resource], usage[resource]];
      if (limit < 0) continue;
      const labels = { namespace: namespace.path, resource };
      const known = used === null ? [] : [gauge('quota.tenant.usage', used, labels)];
      series.push({
        share: (used ?? 0) / Math.max(limit, 1),
        readings: [gauge('quota.tenant.limit', limit, labels), ...known],
      });
    }
  }
  return series
    .sort((a, b) => b.share - a.share)
    .slice(0, seriesMax)
    .flatMap(({ readings }) => readings);
}
