import type { LoggedRequest } from '@coffer/sdk';
import { rejectOwnUser } from './account-uses.ts';
import { connections } from './connection.ts';

const OWN_USER_RULE = "username must not be the connection's own user, which rotate-root rotates";

/** Whether a logged static role would lock its connection out. See `OperationDeclaration.checkLogged`. */
export async function checkLoggedStaticRole(
  { db_name: connectionName, username }: Readonly<Record<'db_name' | 'username', string | undefined>>,
  { hidden, view }: LoggedRequest,
): Promise<string | undefined> {
  const missing = ['db_name', 'username'].filter((name) => hidden.has(name));
  if (missing.length > 0) return `${OWN_USER_RULE}: the log hides ${missing.join(' and ')}`;
  // Without these fields, the role keeps its user.
  if (username === undefined || connectionName === undefined) return undefined;
  const connection = view && (await connections.get(view, connectionName));
  if (!connection) return `${OWN_USER_RULE}: Coffer does not have the connection`;
  rejectOwnUser(connection, { username, rotationStatements: [] });
  return undefined;
}
