import { collection } from '@coffer/sdk';
import type { RequestError } from '@coffer/sdk';
import { driverTypeOf } from './connection.ts';
import type { Connection } from './connection.ts';
import type { Database } from './database.ts';
import { SessionsRemain } from './driver/server-sessions.ts';

/** The connections whose missing rights were reported, each with the user whose revocation did so. */
export const reportedRights = collection<{ readonly userId: string }>('reported-rights/');

const isAboutRights = (refusal: RequestError): boolean => !(refusal.cause instanceof SessionsRemain);

/** Says that a user's sessions could not be terminated, and what to do. */
export function remainingOf(connection: Connection, username: string, refusal: RequestError): string {
  const text = `sessions of "${username}" may still be valid (${refusal.message}). Terminate them in the database`;
  if (!isAboutRights(refusal)) return text;
  return `${text}. For Coffer to do so, the connection's user needs ${String(driverTypeOf(connection).sessionRights)}`;
}

/**
 * As `remainingOf`, but missing rights are reported once for a connection: they would otherwise be for each lease.
 *
 * @returns undefined if they were reported before
 */
export async function reportOnce(
  { mount }: Database,
  connection: Connection,
  user: { readonly id?: string; readonly dbName: string; readonly username: string },
  refusal: RequestError,
): Promise<string | undefined> {
  const warning = remainingOf(connection, user.username, refusal);
  if (!isAboutRights(refusal)) return warning;
  const userId = user.id ?? user.username;
  const isFirst = await mount.transact(async (view) => {
    const reported = await reportedRights.get(view, user.dbName);
    if (!reported) reportedRights.put(view, user.dbName, { userId });
    // The same revocation may run again, and only the warning of its last run is stored.
    return !reported || reported.userId === userId;
  });
  if (!isFirst) return undefined;
  return `${warning}. Grant that, or set terminate_sessions=false. Further leases of "${user.dbName}" are not reported`;
}

/** A session was terminated, so the connection has the rights. If it loses them again, that is reported anew. */
export async function forgetReport({ mount }: Database, dbName: string): Promise<void> {
  if (await reportedRights.has(mount.view, dbName)) await mount.transact((view) => reportedRights.delete(view, dbName));
}
