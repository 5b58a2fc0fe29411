import { createHash } from 'node:crypto';
import { RequestError } from '@coffer/sdk';
import type { LeaseServer } from '@coffer/sdk';
import { driverTypeOf, settingsOf } from './connection.ts';
import type { Connection } from './connection.ts';
import type { Database } from './database.ts';
import { DatabaseFailure } from './driver/database-driver.ts';
import { externalServerOf, shownConfig } from './external/external-connection.ts';
import { statementsOf } from '@coffer/sdk';

/** Any setting of a plugin may be its address, or a secret that is not recognized: so only a digest is shown. */
function pluginServerOf(connection: Connection): string {
  const settings = externalServerOf({ ...connection, details: shownConfig(connection) });
  const digest = createHash('sha256').update(settings).digest('hex').slice(0, 8);
  return `the server of ${connection.pluginName} (configuration ${digest})`;
}

/** The hosts and ports of a connection. Undefined for settings that are invalid now. */
export function serverOf(connection: Connection): string | undefined {
  if (connection.external) return pluginServerOf(connection);
  try {
    return driverTypeOf(connection).loginOf(settingsOf(connection)).server;
  } catch (error) {
    if (error instanceof DatabaseFailure || error instanceof RequestError) return undefined;
    throw error;
  }
}

/** Statements such as `DROP ROLE "{{name}}_ro"` may give the user another name than the lease has. */
const DERIVED_NAME = /([\w.@-]{0,63})\{\{(?:user)?name\}\}([\w.@-]*)/g;

interface LeasedUser extends LeaseServer {
  readonly instanceId?: string | undefined;
  readonly username: string;
  readonly dbName: string;
  readonly database?: string | undefined;
  readonly revocationStatements: readonly string[];
}

/** Whether a connection leads to the running server that created a user; undefined if unknown. @throws RequestError */
export async function isSameInstance(
  database: Database,
  connection: Connection,
  { dbName, instanceId }: Pick<LeasedUser, 'dbName' | 'instanceId'>,
  signal: AbortSignal,
): Promise<boolean | undefined> {
  if (!instanceId) return undefined;
  const found = await database.askToRemove(dbName, connection, signal, (driver, until) => driver.instanceId(until));
  return found === instanceId;
}

/** Whether the server has a user; undefined if it cannot tell. @throws RequestError if it is unreachable */
export async function userExists(
  database: Database,
  connection: Connection,
  user: LeasedUser,
  signal: AbortSignal,
): Promise<boolean | undefined> {
  const derived = [...statementsOf(user.revocationStatements).join('\n').matchAll(DERIVED_NAME)];
  const names = new Set([
    user.username,
    ...derived.map(([, before = '', after = '']) => before + user.username + after),
  ]);
  return database.askToRemove(user.dbName, connection, signal, async (driver, until) => {
    try {
      for (const name of names) if (await driver.hasUser(name, until, user.database)) return true;
      return false;
    } catch (error) {
      if (error instanceof DatabaseFailure && error.kind === 'refused') return undefined;
      throw error;
    }
  });
}

/**
 * Only PostgreSQL can show that it is the server that created a user. Elsewhere, a missing user is the only sign of
 * another one. A restore or a restart of Redis gives the same sign, so it is logged, and the revocation still counts.
 */
export async function logIfMissing(
  database: Database,
  connection: Connection,
  user: LeasedUser,
  signal: AbortSignal,
): Promise<void> {
  if (user.instanceId || connection.external) return;
  const { log } = database.mount;
  const fields = { connection: user.dbName, username: user.username };
  try {
    if ((await userExists(database, connection, user, signal)) === false)
      log.warn("a revoked lease's user was not found, and may remain if the server was replaced", fields);
  } catch (error) {
    // The removal needs no lookup, and reports its own failure.
    if (!(error instanceof RequestError)) throw error;
    log.debug("cannot look up a revoked lease's user", { ...fields, reason: error.message });
  }
}
