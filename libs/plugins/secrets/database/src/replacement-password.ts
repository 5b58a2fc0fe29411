import { RequestError } from '@coffer/sdk';
import type { RequestContext } from '@coffer/sdk';
import { connectionNamed } from './connection.ts';
import type { Database } from './database.ts';
import type { StaticRole } from './static-role.ts';
import { usesPassword } from './stored-password.ts';

/**
 * The password to store from an update of a static role. Scripts and Terraform send the initial one again, and the
 * role has the only copy of a rotated one. So that is replaced only by a password that logs in.
 *
 * @returns undefined to keep the stored password
 */
export async function replacementPassword(
  database: Database,
  role: StaticRole,
  sent: string | undefined,
  { view, request, warn }: RequestContext,
): Promise<string | undefined> {
  const wasRotated = role.changedMs !== undefined || role.nextPassword !== undefined;
  if (sent === undefined || !wasRotated) return sent;
  let reason = 'connection_url has no {{password}} to verify it with';
  try {
    const connection = await connectionNamed(view, role.dbName);
    if (usesPassword(connection)) {
      await database.logIn(connection, role.username, sent, request.signal);
      return sent;
    }
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    reason = error.message;
  }
  warn(`password was not stored, and the role keeps its rotated password: ${reason}`);
  return undefined;
}
