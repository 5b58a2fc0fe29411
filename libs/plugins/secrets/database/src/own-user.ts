import { RequestError, badRequest } from '@coffer/sdk';
import type { ReadableView } from '@coffer/sdk';
import { connections, driverTypeOf, settingsOf } from './connection.ts';
import type { Connection } from './connection.ts';
import { toldToClient } from './database.ts';
import { externalServerOf } from './external/external-connection.ts';
import { allStaticRoles } from './static-role.ts';

/*
 * A static role changes the password of its user, and shuts out each connection that logs in as that user: its own one
 * for good, since nobody could tell it the new password.
 */

interface Login {
  /** Undefined for a connection that has none. */
  readonly user: string | undefined;
  readonly server: string;
  readonly pluginName: string;
}

/** Whether a static role's name can lead to the login: PostgreSQL lowercases unquoted names and truncates long ones. */
function isUserOf({ user, pluginName }: Login, username: string): boolean {
  // Under the default collation, logins of SQL Server match in any case.
  if (pluginName === 'mssql-database-plugin') return user?.toLowerCase() === username.toLowerCase();
  if (user === undefined || pluginName !== 'postgresql-database-plugin') return user === username;
  const { usernameBytesMax } = driverTypeOf({ pluginName });
  const cut = (name: string): string => Buffer.from(name).toString('utf8', 0, usernameBytesMax);
  return [username, username.toLowerCase()].some((name) => cut(name) === cut(user));
}

/** @throws RequestError for settings that make no sense */
function loginOf(connection: Connection): Login {
  const { external, details, pluginName } = connection;
  if (external)
    return {
      user: details.self_managed ? undefined : details.username,
      server: externalServerOf(connection),
      pluginName,
    };
  try {
    const type = driverTypeOf(connection);
    const { user, server } = type.loginOf(settingsOf(connection));
    return { user: connection.details.self_managed ? undefined : user, server, pluginName: type.pluginName };
  } catch (error) {
    throw toldToClient(error);
  }
}

/** Undefined for a connection that is missing, or that an earlier version took and this one does not. */
async function storedLogin(view: ReadableView, name: string): Promise<Login | undefined> {
  const connection = await connections.get(view, name);
  try {
    return connection && loginOf(connection);
  } catch (error) {
    if (error instanceof RequestError) return undefined;
    throw error;
  }
}

/** Refuses a static role for the user of a connection to the same server. @throws RequestError */
export async function refuseConnectionUser(view: ReadableView, dbName: string, username: string): Promise<void> {
  const server = (await storedLogin(view, dbName))?.server;
  for (const name of await connections.list(view)) {
    const login = await storedLogin(view, name);
    if (!login || !isUserOf(login, username) || login.server !== server) continue;
    const whose = name === dbName ? 'the connection itself' : `the connection "${name}"`;
    throw badRequest(
      `username: "${username}" is the root user of ${whose}: rotate it with rotate-root, and use a different user here`,
    );
  }
}

/** What decides about the login of a connection. */
const LOGIN_DETAILS = ['connection_url', 'host', 'port', 'username', 'disable_escaping', 'self_managed'] as const;

/** The same, where a connection may get another login: that of `before` has no static role. @throws RequestError */
export async function refuseStaticUser(
  view: ReadableView,
  name: string,
  before: Connection | undefined,
  after: Connection,
): Promise<void> {
  if (before && LOGIN_DETAILS.every((detail) => before.details[detail] === after.details[detail])) return;
  const login = loginOf(after);
  const { user, server } = login;
  if (user === undefined) return;
  for await (const [roleName, { username, dbName }] of allStaticRoles(view)) {
    if (!isUserOf(login, username)) continue;
    if (dbName !== name && (await storedLogin(view, dbName))?.server !== server) continue;
    throw badRequest(`username: "${user}" is managed by the static role "${roleName}": use a different user here`);
  }
}
