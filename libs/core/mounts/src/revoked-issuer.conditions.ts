import type { ConditionType, Finding } from '@coffer/core-api';
import type { MountService } from './mount-service.ts';

export const issuerRevoked: ConditionType<MountService> = {
  code: 'issuer-revoked',
  severity: 'warning',
  scope: 'namespace',
  effect: 'The issuer signs no certificates. Clients that check CRLs or OCSP reject those that it has signed.',
  remedy:
    "Have a valid CA sign a new issuer. Make that the default, and replace the old one in each role's issuer_ref.",
  runbook: 'secrets/pki.md#revoke-an-intermediate-ca',
  async detect(service) {
    const findings: Finding[] = [];
    for (const { type, context, entry, prefix, unavailable } of await service.loaded()) {
      if (!type.revokedIssuers || unavailable !== undefined) continue;
      for (const issuer of await type.revokedIssuers(context.view)) {
        const path = prefix + issuer.path;
        const message = `${path} is in use, but the CA certificate ${issuer.serial} in its chain is revoked.`;
        findings.push({ namespace: entry.namespace, path, message });
      }
    }
    return findings;
  },
};
