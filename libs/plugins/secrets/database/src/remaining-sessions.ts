import { collection } from '@coffer/sdk';
import type { RequestError } from '@coffer/sdk';
import { driverTypeOf } from './connection.ts';
import type { Connection } from './connection.ts';
import type { Database } from './database.ts';
import { SessionsRemain } from './driver/server-sessions.ts';

interface RightsReport {
  /** The user whose revocation has reported the missing rights. */
  readonly userId?: string;
  /** What a task has found. Only a revocation can raise a condition, so the next one repeats it. */
  readonly pending?: string;
}

/** By the name of a connection that lacks the rights to terminate sessions. */
export const reportedRights = collection<RightsReport>('reported-rights/');

type RevokedUser = { readonly id?: string; readonly dbName: string; readonly username: string };

const isAboutRights = (refusal: RequestError): boolean => !(refusal.cause instanceof SessionsRemain);

/** Says that a user's sessions could not be terminated, and what to do. */
export function remainingOf(connection: Connection, username: string, refusal: RequestError): string {
  const text = `sessions of "${username}" may still be valid (${refusal.message}). Terminate them in the database`;
  if (!isAboutRights(refusal)) return text;
  return `${text}. For Coffer to do so, the connection's user needs ${String(driverTypeOf(connection).sessionRights)}`;
}

/** @returns undefined if another revocation has reported the connection's missing rights */
async function claimReport({ mount }: Database, user: RevokedUser, warning: string): Promise<string | undefined> {
  const userId = user.id ?? user.username;
  const isFirst = await mount.transact(async (view) => {
    const before = await reportedRights.get(view, user.dbName);
    const reporter = before?.userId;
    if (reporter === undefined) reportedRights.put(view, user.dbName, { ...before, userId });
    // The same revocation may run again, and only the warning of its last run is stored.
    return reporter === undefined || reporter === userId;
  });
  if (!isFirst) return undefined;
  return `${warning}. Grant that, or set terminate_sessions=false. Further leases of "${user.dbName}" are not reported`;
}

/**
 * As `remainingOf`, but missing rights are reported once for a connection: they would otherwise be for each lease.
 *
 * @returns undefined if they were reported before
 */
export async function reportOnce(
  database: Database,
  connection: Connection,
  user: RevokedUser,
  refusal: RequestError,
): Promise<string | undefined> {
  const warning = remainingOf(connection, user.username, refusal);
  return isAboutRights(refusal) ? claimReport(database, user, warning) : warning;
}

/** As `reportOnce`, for a task: it logs, and leaves the rest to `pendingReport`. */
export async function reportFromTask(
  { mount }: Database,
  connection: Connection,
  user: RevokedUser,
  refusal: RequestError,
): Promise<void> {
  const warning = remainingOf(connection, user.username, refusal);
  if (isAboutRights(refusal)) {
    if (await reportedRights.has(mount.view, user.dbName)) return;
    await mount.transact((view) => reportedRights.put(view, user.dbName, { pending: warning }));
  }
  mount.log.warn(warning);
}

/** The missing rights that a task has found, and that no revocation has reported yet. */
export async function pendingReport(database: Database, user: RevokedUser): Promise<string | undefined> {
  const { pending } = (await reportedRights.get(database.mount.view, user.dbName)) ?? {};
  return pending === undefined ? undefined : claimReport(database, user, pending);
}

/** A session was terminated, so the connection has the rights. If it loses them again, that is reported anew. */
export async function forgetReport({ mount }: Database, dbName: string): Promise<void> {
  if (await reportedRights.has(mount.view, dbName)) await mount.transact((view) => reportedRights.delete(view, dbName));
}
