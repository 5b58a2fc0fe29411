import type { ConditionType } from '@coffer/core-api';
import type { QuotaService } from './quota-service.ts';

export const leaseQuotaFull: ConditionType<QuotaService> = {
  code: 'lease-quota-full',
  severity: 'warning',
  scope: 'cluster',
  effect: 'Logins and requests for credentials that the quota covers fail with 429.',
  remedy: 'Revoke leases that are not needed, or write the quota with all its fields and a higher max_leases.',
  runbook: 'operations/quotas.md#lease-count-quotas',
  detect: ({ leaseQuotas }) =>
    Array.fromAsync(leaseQuotas.fullQuotas(), ({ name, maxLeases }) => ({
      path: `sys/quotas/lease-count/${name}`,
      message: `The lease count quota ${name} has reached its limit of ${String(maxLeases)}.`,
    })),
};
