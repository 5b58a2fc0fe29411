import type { ConditionType } from '@coffer/core-api';
import type { AuditService } from './audit-service.ts';

export const auditDeviceFailing: ConditionType<Pick<AuditService, 'failingPaths'>> = {
  code: 'audit-device-failing',
  severity: 'critical',
  scope: 'node',
  effect: 'The device misses entries. Requests that no other device records fail with 500.',
  remedy: "Repair its file or receiver: the node's log has the cause. It is retried within 15 seconds, or at SIGHUP.",
  runbook: 'operations/runbooks.md#audit-devices-are-failing',
  detect: ({ failingPaths }) =>
    failingPaths.map((path) => ({ path: `sys/audit/${path}`, message: `The audit device ${path} is failing.` })),
};
