import type { ConditionType, Finding } from '@coffer/core-api';
import type { LeaseService } from './lease-service.ts';

const ofRole = (path: string): Partial<Finding> => ({ path, commandNeedsList: `sys/leases/lookup/${path}/` });

export const revocationFailing: ConditionType<LeaseService> = {
  code: 'revocation-failing',
  severity: 'warning',
  scope: 'namespace',
  effect: 'Expired or revoked credentials remain valid in the external service.',
  remedy: "Repair the service or the mount's credentials. The command retries one lease, and shows its error.",
  runbook: 'operations/runbooks.md#an-external-service-is-unavailable',
  detect: async (leases) => {
    const findings = new Map<string, Finding>();
    // Earlier data formats index a lease only once it is irrevocable.
    for (const index of [leases.indexes.irrevocable, leases.indexes.failing])
      for await (const { namespace, path, firstId, count } of index.roles()) {
        const message = `Revocation fails for ${count} of the leases of ${path}.`;
        const command = ['coffer lease revoke', '-sync', '--', firstId] as const;
        const sinceMs = (await leases.get(namespace, firstId))?.expiresMs;
        findings.set(`${namespace.id}/${path}`, { ...ofRole(path), namespace, message, command, sinceMs });
      }
    return [...findings.values()];
  },
};

export const revocationUnconfirmed: ConditionType<LeaseService> = {
  code: 'revocation-unconfirmed',
  severity: 'warning',
  scope: 'namespace',
  effect: 'A credential may still be valid, although its lease is deleted.',
  remedy: 'Run the command without -force to see the warning. Make sure that the credential is gone, then dismiss it.',
  runbook: 'concepts/leases.md#changing-the-server-or-account',
  detect: ({ indexes }) =>
    Array.fromAsync(indexes.unconfirmed.roles(), ({ namespace, path, firstId, count }): Finding => {
      const message = `Revocation is unconfirmed for ${count} of the leases of ${path}.`;
      return {
        ...ofRole(path),
        namespace,
        message,
        command: ['coffer lease revoke', '-force', '-prefix', '--', firstId],
      };
    }),
};
