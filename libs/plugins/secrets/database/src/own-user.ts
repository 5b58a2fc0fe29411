import { RequestError, badRequest } from '@coffer/sdk';
import type { ReadableView } from '@coffer/sdk';
import { connections, driverTypeOf, settingsOf } from './connection.ts';
import type { Connection } from './connection.ts';
import { toldToClient } from './database.ts';
import { allStaticRoles } from './static-role.ts';

/*
 * A static role changes the password of its user, and shuts out each connection that logs in as that user: its own one
 * for good, since nobody could tell it the new password.
 */

interface Login {
  /** Undefined for a connection that has none. */
  readonly user: string | undefined;
  readonly server: string;
}

/** @throws RequestError for settings that make no sense */
function loginOf(connection: Connection): Login {
  try {
    const { user, server } = driverTypeOf(connection).loginOf(settingsOf(connection));
    return { user: connection.details.self_managed ? undefined : user, server };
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
    if (login?.user !== username || login.server !== server) continue;
    const whose = name === dbName ? 'the connection itself' : `the connection "${name}"`;
    throw badRequest(
      `username: "${username}" is the user of ${whose}: write rotate-root to change its password, and name another user here`,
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
  const { user, server } = loginOf(after);
  if (user === undefined) return;
  for await (const [roleName, { username, dbName }] of allStaticRoles(view)) {
    if (username !== user) continue;
    if (dbName !== name && (await storedLogin(view, dbName))?.server !== server) continue;
    throw badRequest(
      `username: "${user}" is the user of the static role "${roleName}", which changes its password: name another user here`,
    );
  }
}
