/* The server imports this file at its start, so it imports no code. */
import type { MountConditionInfo } from '@coffer/sdk';

export const CRL_OVERDUE: MountConditionInfo = {
  code: 'crl-overdue',
  severity: 'warning',
  effect: 'Certificates that were revoked since can log in. Later, all logins and renewals of that CA fail.',
  remedy: "Make its URL serve a current CRL: the active node's log has the error. Or write another URL, or delete it.",
  runbook: 'auth/cert.md#overdue-crls',
};

export const CERT_CONDITIONS = [CRL_OVERDUE];
