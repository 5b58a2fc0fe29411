/* Leases outlive their connection and their role, so hidden copies of both stay until the leases have ended. */
import { FormerConfigs, LeaseServers } from '@coffer/sdk';
import type { MountContext, RequestContext, StorageView } from '@coffer/sdk';
import { allowsRole, connections, missingConnection } from './connection.ts';
import type { Connection } from './connection.ts';
import type { Database } from './database.ts';
import { roles } from './role.ts';
import type { Role } from './role.ts';
import { mayLeadElsewhere } from './stored-password.ts';
import { serverOf } from './user-server.ts';
import type { User } from './user.ts';

type Write = Pick<RequestContext, 'view' | 'nowMs'>;

export const connectionServers = (mount: MountContext): LeaseServers<Connection> =>
  new LeaseServers(mount, {
    configured: (view, name) => connections.get(view, name),
    serverOf,
    notConfigured: missingConnection,
    isOpaque: ({ external }) => external !== undefined,
    connectionOf: ({ dbName }) => String(dbName),
  });

/** What revocations need of a role. */
export interface FormerRole extends Pick<Role, 'dbName' | 'revocationStatements'> {
  /** Keeps equal copies of different times apart. */
  readonly retiredMs: number;
}

export const formerRoles = (mount: MountContext): FormerConfigs<FormerRole> =>
  new FormerConfigs(mount, { prefix: 'former-role/', nameOf: ({ role }) => String(role) });

/** Call it before a role is deleted or gets another connection: its leases store the statements of their own time. */
export function keepRole(database: Database, { view, nowMs }: Write, name: string, role: Role): Promise<void> {
  const config = { dbName: role.dbName, revocationStatements: role.revocationStatements, retiredMs: nowMs };
  return database.formerRoles.keep(view, name, { config, keptMs: nowMs });
}

/** Another user, or another database of the same server, may be unable to drop the users. */
const isOtherLogin = ({ details: before }: Connection, { details: after }: Connection): boolean =>
  before.username !== after.username || before.connection_url !== after.connection_url;

/** No task could terminate sessions later, since the connection is gone by then. */
export const asHiddenCopy = (connection: Connection, nowMs: number): Connection => ({
  ...connection,
  terminatesSessions: connection.terminatesSessions ?? true,
  retiredMs: nowMs,
});

/** Call it before a connection is written or deleted. @param after left out for a deletion */
export async function keepConnection(
  database: Database,
  context: Write,
  name: string,
  before: Connection | undefined,
  after?: Connection,
): Promise<void> {
  if (!before) return;
  if (after && !database.servers.isLeaving(before, after) && !isOtherLogin(before, after)) return;
  // The stored password may not work yet. It is kept last, and so is tried first.
  for (const connection of [...(await database.fallbacks.list(before, name)), before])
    await database.servers.keep(context, asHiddenCopy(connection, context.nowMs), name);
  for (const roleName of await roles.list(context.view)) {
    const role = await roles.get(context.view, roleName);
    if (role?.dbName === name) await keepRole(database, context, roleName, role);
  }
}

/** Gives a password that is known to work to the copies that log in to the same account on the same server. */
export function sharePassword(database: Database, view: StorageView, connection: Connection): Promise<void> {
  return database.servers.copies.update(view, (copy) => withSharedPassword(copy, connection) ?? copy);
}

/** Returns a copy with the password of a connection; undefined unless that password belongs there. */
export function withSharedPassword(copy: Connection, connection: Connection): Connection | undefined {
  const { details, restartPasswords } = connection;
  const { username, password } = details;
  if (!password || !copy.details.password || copy.details.username !== username) return undefined;
  const updated = { ...copy, details: { ...copy.details, password }, nextPassword: undefined, restartPasswords };
  return serverOf(copy) !== serverOf(connection) || mayLeadElsewhere(connection, updated) ? undefined : updated;
}

/**
 * The newest statements of the user's role, if the connection allows the role. Nothing that was written after a
 * connection's deletion runs with its credentials.
 */
export async function revocationStatementsOf(
  database: Database,
  connection: Connection,
  user: User,
  { view, leaseIssuedMs = 0 }: RequestContext,
): Promise<readonly string[]> {
  // The role may have lost this connection, or make its users somewhere else by now.
  if (!allowsRole(connection, user.role)) return user.revocationStatements;
  const role = connection.retiredMs === undefined ? await roles.get(view, user.role) : undefined;
  if (role?.dbName === user.dbName) return role.revocationStatements;
  const { retiredMs = Infinity } = connection;
  const newest = (await database.formerRoles.list(user.role)).find(
    ({ config, keptMs }) => config.dbName === user.dbName && keptMs >= leaseIssuedMs && keptMs <= retiredMs,
  );
  return (newest?.config ?? user).revocationStatements;
}
