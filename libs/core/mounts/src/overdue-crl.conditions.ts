import type { ConditionType, Finding } from '@coffer/core-api';
import type { OverdueCrl } from '@coffer/sdk';
import type { MountService } from './mount-service.ts';

function messageOf(path: string, { deniedMs }: OverdueCrl): string {
  const overdue = `The CRL ${path} is overdue`;
  if (deniedMs === Infinity) return `${overdue}.`;
  return `${overdue}, and the logins that it covers fail from ${new Date(deniedMs).toISOString()} on.`;
}

export const crlOverdue: ConditionType<MountService> = {
  code: 'crl-overdue',
  severity: 'warning',
  scope: 'namespace',
  effect: 'Certificates that were revoked since can log in. Later, all logins and renewals of that CA fail.',
  remedy: "Make its URL serve a current CRL: the active node's log has the error. Or write another URL, or delete it.",
  runbook: 'auth/cert.md#overdue-crls',
  async detect(service) {
    const findings: Finding[] = [];
    for (const { type, engine, entry, prefix, unavailable } of await service.loaded()) {
      if (!type.overdueCrls || unavailable !== undefined) continue;
      for (const crl of await type.overdueCrls(engine)) {
        const path = prefix + crl.path;
        findings.push({ namespace: entry.namespace, path, sinceMs: crl.sinceMs, message: messageOf(path, crl) });
      }
    }
    return findings;
  },
};
