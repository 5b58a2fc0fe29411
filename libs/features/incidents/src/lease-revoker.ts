import type { LeaseManager, SessionTermination, Subrequest } from '@coffer/core-api';
import type { NamespaceRef } from '@coffer/sdk';
import { attempt } from './attempt.ts';
import type { LeaseRow, Result } from './incident-report.ts';
import type { OpenSessions } from './open-sessions.ts';

export interface LeaseRevokerDeps {
  readonly leases: Pick<LeaseManager, 'get' | 'revocationWarning'> & SessionTermination;
  readonly sessions: OpenSessions;
}

export interface LeakedLease {
  readonly namespace: NamespaceRef;
  readonly id: string;
  /** It existed before this response revoked its token. */
  readonly wasActive: boolean;
  /** The caller may not know of it, so no warning names it. */
  readonly isHidden?: boolean;
}

async function end(
  { leases }: LeaseRevokerDeps,
  { namespace, id, wasActive }: LeakedLease,
  subrequest: Subrequest | undefined,
): Promise<Result<LeaseRow['status']>> {
  if (!(await leases.get(namespace, id))) return { status: wasActive ? 'revoked' : 'inactive' };
  if (!subrequest) return { status: 'active' };
  await leases.markLease(namespace, id);
  return attempt('revoked', () => subrequest({ namespace, path: 'sys/leases/revoke' }, { lease_id: id, sync: true }));
}

/**
 * Revokes a lease with its sessions, and reports its state.
 *
 * @param subrequest left out: nothing is changed
 */
export async function revokeLeakedLease(
  deps: LeaseRevokerDeps,
  lease: LeakedLease,
  subrequest: Subrequest | undefined,
): Promise<Omit<LeaseRow, 'token_label'>> {
  const { namespace, id } = lease;
  const row = { namespace: namespace.path, lease_id: id, ...(await end(deps, lease, subrequest)) };
  const remedy = await deps.leases.revocationWarning(namespace, id);
  if (remedy !== undefined) return { ...row, status: 'unknown', remedy };
  if (row.status === 'revoked' || row.status === 'inactive')
    deps.sessions.addEndedLease(namespace, id, row.status === 'revoked', lease.isHidden);
  return row;
}
