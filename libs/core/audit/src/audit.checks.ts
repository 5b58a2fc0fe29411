import type { ConditionType } from '@coffer/core-api';
import type { AuditService } from './audit-service.ts';
import { isFallback } from './device-routing.ts';

export const auditCheck: ConditionType<Pick<AuditService, 'list'>> = {
  code: 'audit',
  severity: 'advice',
  scope: 'cluster',
  title: 'Every request is audited, and there is a second audit device',
  effect: 'Unaudited access cannot be investigated. If the only device fails, requests are rejected.',
  remedy: 'Enable two audit devices without a filter, one of which writes to another machine.',
  runbook: 'security/hardening.md#audit-and-quotas',
  detect: (audit) => {
    const devices = audit
      .list()
      .filter(({ options }) => !/^(discard|\/dev\/null)$/i.test(options.file_path ?? options.path ?? ''));
    if (devices.length === 0) return [{ message: 'No audit device records requests.' }];
    if (devices.every((device) => device.routed && !isFallback(device)))
      return [{ message: 'Every audit device has a filter: requests that match none are not audited.' }];
    // The filtered devices and the fallback together record each request once.
    const copies = devices.filter((device) => !device.routed || isFallback(device)).length;
    return copies === 1 ? [{ message: 'There is only one audit device without a filter.' }] : [];
  },
};
