import { RequestError } from '@coffer/sdk';
import { connections, driverTypeOf, settingsOf } from './connection.ts';
import type { Connection } from './connection.ts';
import { toldToClient } from './database.ts';
import type { Database } from './database.ts';

/** Logs each stored connection that cannot work, such as one with an invalid URL parameter. */
export async function warnOfUnusableConnections(database: Database, signal: AbortSignal): Promise<void> {
  const { view, log } = database.mount;
  for (const name of await connections.list(view)) {
    const connection = await connections.get(view, name);
    try {
      if (connection && !connection.external) await check(database, connection, signal);
    } catch (error) {
      const failure = toldToClient(error);
      if (signal.aborted || !(failure instanceof RequestError)) throw error;
      log.warn('a database connection does not work: check its configuration', {
        connection: name,
        reason: failure.message,
      });
    }
  }
}

/** Most connections are only parsed, which loads no client library. */
async function check(database: Database, connection: Connection, signal: AbortSignal): Promise<void> {
  const { system } = database.mount;
  const type = driverTypeOf(connection);
  const settings = { ...settingsOf(connection), refusesSockets: system.nodeIdentity() !== 'anywhere' };
  type.loginOf(settings);
  const canConnect = !connection.details.self_managed && !system.connectionRefusal?.();
  if (canConnect && type.needsServerCheck?.(settings)) await database.check(connection, signal);
}
