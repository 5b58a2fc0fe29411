/* The server imports this file at its start, so it imports no code. */
import type { MountCheckInfo } from '@coffer/sdk';

export const DATABASE_TLS: MountCheckInfo = {
  code: 'database-tls',
  severity: 'advice',
  title: 'Database connections to other hosts verify the server, or state another TLS mode',
  effect: 'An attacker on the network can pose as the database, and obtain its passwords.',
  remedy: "Write the connection with the database's CA, or with the TLS mode that you accept.",
  runbook: 'security/hardening.md#certificates-and-rotation',
};

export const DATABASE_CONDITIONS = [DATABASE_TLS];
