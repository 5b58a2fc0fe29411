import type { ConditionType, Finding } from '@coffer/core-api';
import { limitOf } from './limits.ts';
import type { TenantQuotaService } from './tenant-quota-service.ts';

/** A tenant may stay at a limit on purpose, so only recent rejections count. */
const RECENT_MS = 15 * 60_000;

async function* fullQuotas(service: TenantQuotaService): AsyncGenerator<Finding> {
  const { guard, deps } = service;
  for (const [id, { growth, bound, atMs }] of guard.violations) {
    const namespace = (await deps.namespaces().lineage(deps.barrier, id)).at(-1);
    if (growth.tokens > 0) await guard.countExpiredTokens();
    const isRecent = deps.clock.monotonicMs() - atMs < RECENT_MS;
    const resource = isRecent && namespace?.id === id && guard.violation(namespace, growth, bound)?.resource;
    if (resource) {
      const message = `Requests exceed max_${resource}=${String(limitOf(namespace, resource))} of the tenant quota.`;
      yield { namespace: { id, path: namespace.path }, message };
    } else guard.violations.delete(id);
  }
}

export const tenantQuotaFull: ConditionType<TenantQuotaService> = {
  code: 'tenant-quota-full',
  severity: 'warning',
  scope: 'namespace',
  effect: 'Requests that need more of that resource fail with 429, here and in child namespaces.',
  remedy: 'Delete or revoke what is not needed, or raise the limit at sys/quotas/tenant/NAME in the parent namespace.',
  runbook: 'operations/quotas.md#tenant-quotas',
  detect: (service) => Array.fromAsync(fullQuotas(service)),
};
