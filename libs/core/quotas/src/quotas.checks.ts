import type { ConditionType } from '@coffer/core-api';
import type { QuotaService } from './quota-service.ts';

export const quotaCheck: ConditionType<QuotaService> = {
  code: 'quotas',
  severity: 'advice',
  scope: 'cluster',
  title: 'Global quotas limit requests and leases',
  effect: 'One faulty client can overload the cluster or fill its storage.',
  remedy: 'Make sure that the limit is above your peak load, and create an inheritable quota without a path.',
  runbook: 'security/hardening.md#audit-and-quotas',
  detect: async (quotas) =>
    Object.entries(await quotas.stored()).flatMap(([type, stored]) => {
      if (stored.some((one) => one.namespacePath === '' && one.mountAccessor === '' && one.inheritable)) return [];
      const limit = type === 'rate-limit' ? 'rate=500' : 'max_leases=100000';
      const command = ['coffer write', `sys/quotas/${type}/all`, limit] as const;
      const isNameTaken = stored.some(({ name }) => name === 'all');
      return [{ message: `There is no global ${type} quota.`, command: isNameTaken ? undefined : command }];
    }),
};
