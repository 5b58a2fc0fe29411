import { RequestError } from '@coffer/sdk';
import type { RequestContext } from '@coffer/sdk';
import { connections, settingsOf } from '../connection.ts';
import type { Connection } from '../connection.ts';
import type { Database } from '../database.ts';
import { openRedis } from './redis-session.ts';

/** Whether the built-in driver for Redis and Valkey serves a connection. */
export const isRedis = ({ external, pluginName }: Connection): boolean =>
  !external && /^(redis|valkey)-/.test(pluginName);

/**
 * Warns if the connection leads to a Redis or Valkey that cannot save its users.
 *
 * @param own the user of a static role, who logs in if the connection is self-managed
 */
export async function warnOfUnsavedUsers(
  database: Database,
  name: string,
  { request, warn }: RequestContext,
  own?: { readonly username: string; readonly password: string },
): Promise<void> {
  const connection = await connections.get(database.mount.view, name);
  if (!connection || !isRedis(connection)) return;
  const login = connection.details.self_managed && own && { username: own.username, password: own.password };
  try {
    await database.ask(name, connection, request.signal, async (_, signal) => {
      const session = await openRedis({ ...settingsOf(connection), ...login }, signal);
      signal.addEventListener('abort', () => session.close(), { once: true });
      await session.ask(['ACL', 'SAVE']).finally(() => session.close());
    });
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    const warning =
      'the new password may be lost when the server restarts: it needs an aclfile, and must allow ACL SAVE';
    warn(`${warning} (${error.message})`);
    database.mount.log.warn(warning, { connection: name, reason: error.message });
  }
}
