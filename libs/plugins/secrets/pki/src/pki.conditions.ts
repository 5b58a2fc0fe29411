/* The server imports this file at its start, so it imports no code. */
import type { MountCheckInfo, MountConditionInfo } from '@coffer/sdk';

export const ISSUER_REVOKED: MountConditionInfo = {
  code: 'issuer-revoked',
  severity: 'warning',
  effect: 'The issuer signs no certificates. Clients that check CRLs or OCSP reject those that it has signed.',
  remedy:
    "Have a valid CA sign a new issuer. Make that the default, and replace the old one in each role's issuer_ref.",
  runbook: 'secrets/pki.md#revoke-an-intermediate-ca',
};

export const CA_EXPIRY: MountCheckInfo = {
  code: 'ca-expiry',
  severity: 'advice',
  title: 'No CA in use expires within 30 days',
  effect: 'Clients reject its certificates once it has expired.',
  remedy: "Renew the CA. Make the new issuer the default, and replace the old one in each role's issuer_ref.",
  runbook: 'security/hardening.md#certificates-and-rotation',
};

export const PKI_CONDITIONS = [ISSUER_REVOKED, CA_EXPIRY];
