import { badRequest, collection, defineIntent, defineSecretType, defineSharedSecret } from '@coffer/sdk';
import type { LeaseServer, RemovalAttempt, RequestContext } from '@coffer/sdk';
import { removalStatements, renewalStatements } from './checked-statements.ts';
import { connectionForRole } from './connection.ts';
import type { Connection } from './connection.ts';
import { checkRemovalNamesUser } from './credential-faults.ts';
import type { Database } from './database.ts';
import { LATEST_MS, isInvalidSetting } from './driver/database-driver.ts';
import { revocationStatementsOf } from './former-connections.ts';
import { roles } from './role.ts';
import { removeWithSessions } from './sessions.ts';
import { isSameInstance, logIfMissing, serverOf, userExists } from './user-server.ts';

/** A user of a database, as a lease keeps it. */
export interface User extends LeaseServer {
  /** Tells it from a later one of its name. Optional in stored records. */
  readonly id?: string;
  readonly username: string;
  readonly role: string;
  readonly dbName: string;
  /** Where users belong to a database, as in MongoDB: the one that it was created in. */
  readonly database?: string | undefined;
  /** See `DatabaseDriver.instanceId`. */
  readonly instanceId?: string | undefined;
  /** Of the role as it was, which may be gone by then. */
  readonly revocationStatements: readonly string[];
  /** An operator's template may make the same name again. */
  readonly mayComeAgain: boolean;
}

/** A user that may be there, and that nobody was given. */
export interface BegunUser extends User {
  readonly id: string;
  readonly rollbackStatements: readonly string[];
}

/** Users whose names may come again, while they live: who undoes or revokes one must not take away the next. */
export const namedUsers = collection<Pick<User, 'id' | 'role' | 'server'>>('named-user/');

export const nameKey = ({ dbName, username, database }: User): string =>
  [dbName, ...[username, database ?? []].flat().map(encodeURIComponent)].join('/');

/**
 * The database's clock may be ahead, and a lease is revoked a little after its end: the user lives that much longer. In
 * milliseconds.
 */
const GRACE_MS = 5000;

export const withGrace = (expiresMs: number): number => expiresMs + GRACE_MS;

async function remove(
  database: Database,
  connection: Connection,
  { username, dbName, revocationStatements, database: home }: User,
  signal: AbortSignal,
): Promise<void> {
  const statements = removalStatements(revocationStatements, database.mount.random);
  await database.askToRemove(dbName, connection, signal, async (driver, until) => {
    try {
      checkRemovalNamesUser(connection, statements);
      await driver.deleteUser({ name: username, statements, database: home }, until);
    } catch (error) {
      if (!isInvalidSetting(error) || statements.length === 0 || connection.external) throw error;
      // Without a user of this name, only the statements know what was created, and it may still be there.
      if (!(await driver.hasUser(username, until, home))) throw error;
      database.mount.log.warn("a role's statements cannot be used: removing the user with the default ones", {
        connection: dbName,
        username,
        reason: error.message,
      });
      await driver.deleteUser({ name: username, statements: [], database: home }, until);
    }
  });
}

async function removeBegun(database: Database, user: BegunUser, signal: AbortSignal): Promise<void> {
  const { mount } = database;
  if (user.mayComeAgain && (await namedUsers.has(mount.view, nameKey(user)))) return;
  const { rollbackStatements, revocationStatements } = user;
  const statements = rollbackStatements.length > 0 ? rollbackStatements : revocationStatements;
  const { config: connection } = await database.servers.newest(user.server, user.dbName);
  await remove(database, connection, { ...user, revocationStatements: statements }, signal);
}

/**
 * Whether the database refused it. Operators may have committed half of their statements: a name out of chance is
 * nobody else's, so it can be looked for.
 */
async function wasNotMade(database: Database, user: BegunUser, signal: AbortSignal): Promise<boolean> {
  const { username, dbName, mayComeAgain } = user;
  if (!database.users.wasRefused(user)) return false;
  if (mayComeAgain) return true;
  const { config: connection } = await database.servers.newest(user.server, dbName);
  return !(await database.askToRemove(dbName, connection, signal, (driver, until) =>
    driver.hasUser(username, until, user.database),
  ));
}

export const makingUser = defineIntent('user', {
  onlyCreates: true,
  latestMs: LATEST_MS,
  resource: nameKey,
  async undo(database: Database, user: BegunUser, signal: AbortSignal): Promise<void> {
    if (!(await wasNotMade(database, user, signal))) await removeBegun(database, user, signal);
    database.users.forget(user);
  },
});

/** Removes a leased user through one connection. @returns whether it existed; undefined if that is unknown */
async function revokeThrough(
  database: Database,
  { connection, user }: { readonly connection: Connection; readonly user: User },
  { mayHaveMoved, skipsMissing }: RemovalAttempt,
  context: RequestContext,
): Promise<boolean | undefined> {
  const { signal } = context.request;
  const successor = await successorOf(user, context);
  // The name was free for another one, so this user is gone, unless the other one is on another server.
  const isElsewhere = successor?.server !== user.server && serverOf(connection) === user.server;
  if (successor && !(isElsewhere && successor.server !== undefined)) return false;
  const revoked = { ...user, revocationStatements: await revocationStatementsOf(database, connection, user, context) };
  const existed = mayHaveMoved ? await userExists(database, connection, revoked, signal) : undefined;
  if (existed === false && skipsMissing) return false;
  if (!mayHaveMoved) await logIfMissing(database, connection, revoked, signal);
  const drop = (): Promise<void> => remove(database, connection, revoked, signal);
  await removeWithSessions(database, { connection, user: revoked }, context, drop);
  return existed;
}

/** The later user that has this one's name. */
async function successorOf(user: User, { view }: RequestContext): Promise<LeaseServer | undefined> {
  const holder = user.mayComeAgain ? await namedUsers.get(view, nameKey(user)) : undefined;
  return holder?.id !== undefined && holder.id !== user.id ? holder : undefined;
}

export const userSecret = defineSecretType('creds', {
  namedBy: ['username'],
  async renew(database: Database, { username, dbName, role: roleName }: User, context) {
    const { view, incrementSeconds, request } = context;
    const role = await roles.get(view, roleName);
    if (!role) throw badRequest(`error during renew: could not find role with name "${roleName}"`);
    const connection = await connectionForRole(view, dbName, roleName);
    const { system } = database.mount;
    const terms = {
      // The role as it is now has the word, not the lease as it was.
      ttlSeconds: incrementSeconds || role.defaultTtlSeconds || system.defaultLeaseTtlSeconds(),
      maxTtlSeconds: role.maxTtlSeconds,
    };
    const { ttlSeconds, expiresMs } = context.leaseTerms(terms);
    if (ttlSeconds > 0) {
      const { statements, warning } = renewalStatements(connection, role.renewStatements);
      if (warning) context.warn(warning);
      const change = { name: username, expiresMs: withGrace(expiresMs), statements };
      await database.ask(dbName, connection, request.signal, (driver, until) => driver.changeExpiry(change, until));
    }
    return terms;
  },
  async revoke(database: Database, user: User, context) {
    const credential = {
      name: user.username,
      server: user.server,
      connection: user.dbName,
      isSameInstance: (connection: Connection) => isSameInstance(database, connection, user, context.request.signal),
    };
    await database.servers.revoke(context, credential, ({ config: connection }, attempt) =>
      revokeThrough(database, { connection, user }, attempt, context),
    );
    if (user.mayComeAgain && !(await successorOf(user, context))) namedUsers.delete(context.view, nameKey(user));
  },
});

/** For roles with `share_per_entity`. */
export const sharedUser = defineSharedSecret(userSecret);
