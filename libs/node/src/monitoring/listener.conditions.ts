import type { NodeCondition } from '../conditions/node-subject.ts';

const NOTICE_MS = 14 * 86_400_000;

export const listenerCertificateExpiry: NodeCondition = {
  code: 'listener-certificate-expiry',
  severity: 'warning',
  scope: 'node',
  effect: 'Clients cannot connect to a listener whose certificate has expired.',
  remedy: 'Replace the files in tls_cert_file and tls_key_file. The node loads them within ten seconds.',
  runbook: 'operations/runbooks.md#a-certificate-has-expired',
  detect: ({ parts: { certificates, clock } }) => {
    const due = (certificates?.() ?? []).flatMap(({ labels, value: endSeconds }) => {
      const end = new Date(endSeconds * 1000);
      const leftMs = end.getTime() - clock.nowMs();
      const verb = leftMs > 0 ? 'expires' : 'expired';
      return leftMs < NOTICE_MS ? [`${String(labels.listener)} ${verb} at ${end.toISOString()}`] : [];
    });
    return due.length > 0 ? [{ message: `The certificate of ${due.join(', and that of ')}.` }] : [];
  },
};
