import { RequestError, statementsOf } from '@coffer/sdk';
import type { ExternalSessions, RequestContext } from '@coffer/sdk';
import { connectionNamed, driverTypeOf } from './connection.ts';
import type { Connection } from './connection.ts';
import type { Database } from './database.ts';
import { DatabaseFailure } from './driver/database-driver.ts';
import { sessionList, terminateAll } from './driver/server-sessions.ts';
import type { ServerSessions, SessionUsers } from './driver/server-sessions.ts';
import { roles } from './role.ts';
import { staticRoles } from './static-role.ts';
import type { User } from './user.ts';

/** A role's statements may name its users `{{name}}_ro` or the like. */
const DROPPED_NAME = /\bDROP\s+(?:ROLE|USER)\s+(?:IF\s+EXISTS\s+)?["'`]?([\w.-]*)\{\{(?:user)?name\}\}([\w.-]*)/gi;

export const canTerminate = (connection: Connection): boolean =>
  !connection.external && driverTypeOf(connection).sessionRights !== undefined;

const unsupported = ({ pluginName }: Connection): string => `Coffer cannot list the sessions of ${pluginName}`;

const remainingOf = (connection: Connection, username: string, { message }: Error): string =>
  `sessions of "${username}" may still be valid (${message}). Terminate them in the database. ` +
  `For Coffer to do so, the connection's user needs ${String(driverTypeOf(connection).sessionRights)}`;

function usersOf({ details }: Connection, { username, revocationStatements, mayComeAgain }: User): SessionUsers {
  const dropped = [...statementsOf(revocationStatements).join('\n').matchAll(DROPPED_NAME)];
  const names = dropped.length === 0 ? [username] : dropped.map(([, start = '', end = '']) => start + username + end);
  const areUnique = details.username_template ? /\b(?:random|uuid)\b/.test(details.username_template) : !mayComeAgain;
  // Custom statements may keep a user with a fixed name for its next lease.
  const mayLock = areUnique || revocationStatements.length === 0;
  return { names: areUnique ? [username, ...names] : names, areUnique, mayLock };
}

/**
 * Terminates a user's sessions before its removal, which they could block, and afterwards, when no more can start.
 *
 * @throws what `remove` throws; RequestError if the server is unreachable. Missing rights only cause a warning
 */
export async function removeWithSessions(
  database: Database,
  { connection, user }: { readonly connection: Connection; readonly user: User },
  { request, warn }: Pick<RequestContext, 'request' | 'warn'>,
  remove: () => Promise<void>,
): Promise<void> {
  const refusalOf = (work: (sessions: ServerSessions) => Promise<void>): Promise<Error | void> =>
    database
      .askToRemove(user.dbName, connection, request.signal, (driver, until) => driver.withSessions(until, work))
      .catch((error: unknown) => {
        if (error instanceof RequestError && error.code === 'bad-request') return error;
        throw error;
      });
  let ids: readonly string[] | undefined;
  const first = await refusalOf(async (sessions) => {
    const users = usersOf(connection, user);
    if (users.names.includes(connection.details.username ?? ''))
      throw new DatabaseFailure('refused', 'the connection itself logs in as this user');
    ids = await sessions.identify(users);
    await terminateAll(sessions, ids);
  });
  await remove();
  const finish = async (sessions: ServerSessions): Promise<void> => {
    if (ids?.length) return terminateAll(sessions, ids);
    // The user was dropped earlier, so its sessions cannot be told from those of other dropped users.
    const open = await sessions.ofDroppedUsers();
    if (open.length > 0) throw new DatabaseFailure('refused', `${sessionList(open)} belong to dropped users`);
  };
  const refusal = ids ? await refusalOf(finish) : first;
  if (!refusal) return;
  const warning = remainingOf(connection, user.username, refusal);
  warn(warning);
  database.mount.log.warn(warning);
}

export const externalSessions: ExternalSessions<Database> = {
  async terminate(database, name, signal) {
    const role = await staticRoles.get(database.mount.view, name);
    if (!role) return { unknown: 'the role was deleted' };
    const { dbName, username, password } = role;
    const connection = await connectionNamed(database.mount.view, dbName);
    if (!canTerminate(connection)) return { unknown: unsupported(connection) };
    const work = async (sessions: ServerSessions): Promise<void> =>
      terminateAll(sessions, await sessions.identify({ names: [username] }));
    const own = { ...connection, details: { ...connection.details, username, password } };
    try {
      if (own.details.self_managed) await database.askAnew(own, signal, (one, until) => one.withSessions(until, work));
      else await database.ask(dbName, connection, signal, (driver, until) => driver.withSessions(until, work));
      return {};
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      return { remaining: `${remainingOf(connection, username, error)}. Then respond again` };
    }
  },
  async find(database, { path, wereTerminated }, signal) {
    const role = await roles.get(database.mount.view, path.slice('creds/'.length));
    if (!role) return { unknown: 'the role was deleted' };
    const connection = await connectionNamed(database.mount.view, role.dbName);
    if (!canTerminate(connection)) return { unknown: unsupported(connection) };
    if (wereTerminated) return {};
    const open = await database.ask(role.dbName, connection, signal, (driver, until) =>
      driver.withSessions(until, (sessions) => sessions.ofDroppedUsers()),
    );
    return open.length > 0 ? { remaining: `terminate ${sessionList(open)}, whose users are dropped` } : {};
  },
};
