/**
 * A connection that never set `terminate_sessions` may serve pools that keep their sessions beyond a lease's expiry.
 * They get an hour to move. The user is dropped at once, and a stored task terminates its sessions later.
 */
import { RequestError, collection, defineTask } from '@coffer/sdk';
import { connections } from './connection.ts';
import type { Connection } from './connection.ts';
import type { Database } from './database.ts';
import { terminateAll } from './driver/server-sessions.ts';
import { forgetReport, reportFromTask } from './remaining-sessions.ts';
import { isSameInstance } from './user-server.ts';
import type { User } from './user.ts';

export const DELAY_SECONDS = 3600;

/** The sessions that an expired user has left open. */
interface DelayedSessions {
  readonly user: Pick<User, 'id' | 'username' | 'dbName' | 'server' | 'instanceId'>;
  /** See `ServerSessions.identify`. */
  readonly identities: readonly string[];
  /** A later user of the same name keeps its own sessions. */
  readonly sessionIds: readonly number[];
}

const delayed = collection<DelayedSessions>('delayed-sessions/');

/** Leases of early releases, and imported ones, have no ID. */
const keyOf = ({ dbName, id, username }: DelayedSessions['user']): string =>
  `${dbName}/${encodeURIComponent(id ?? username)}`;

export const hasDelayedSessions = ({ mount }: Database, user: User): Promise<boolean> =>
  Promise.resolve(delayed.has(mount.view, keyOf(user)));

/** Has the sessions terminated in an hour. It commits at once, because the user's removal may fail after it. */
export async function terminateLater({ mount }: Database, found: DelayedSessions): Promise<void> {
  const { id, username, dbName, server, instanceId } = found.user;
  const user = { ...(id !== undefined && { id }), username, dbName, server, instanceId };
  const key = keyOf(user);
  await mount.transact(async (view) => {
    const before = await delayed.get(view, key);
    const sessionIds = [...new Set([...(before?.sessionIds ?? []), ...found.sessionIds])];
    if (sessionIds.length === (before?.sessionIds.length ?? 0)) return;
    delayed.put(view, key, { user, identities: found.identities, sessionIds });
    if (!before) await delayedTermination.at(mount, view, key, mount.clock.nowMs() + DELAY_SECONDS * 1000);
  });
}

/** @throws RequestError */
async function terminate(
  database: Database,
  connection: Connection,
  { user, identities, sessionIds }: DelayedSessions,
  signal: AbortSignal,
): Promise<void> {
  // After a restart the sessions are gone, and on another server the same IDs belong to somebody else.
  if ((await isSameInstance(database, connection, user, signal)) === false) return;
  const hadSessions = await database.askToRemove(user.dbName, connection, signal, (driver, until) =>
    driver.withSessions(until, (sessions) => terminateAll(sessions, identities, sessionIds)),
  );
  if (hadSessions) await forgetReport(database, user.dbName);
}

export const delayedTermination = defineTask('terminate-sessions', {
  runsInCopy: true,
  async run(database: Database, key: string, { signal }): Promise<void> {
    const { mount } = database;
    const found = await delayed.get(mount.view, key);
    const connection = found && (await connections.get(mount.view, found.user.dbName));
    if (found && connection && connection.terminatesSessions !== false) {
      try {
        await terminate(database, connection, found, signal);
      } catch (error) {
        // An unreachable server is asked again.
        if (!(error instanceof RequestError) || error.code !== 'bad-request') throw error;
        await reportFromTask(database, connection, found.user, error);
      }
    }
    await mount.transact((view) => delayed.delete(view, key));
  },
});

/**
 * Terminates the waiting sessions of a connection at once, because Coffer is about to lose its way to their server.
 * The first failure ends the attempt, so that a dead server does not keep its connection from being deleted.
 */
export async function terminateDelayed(
  database: Database,
  dbName: string,
  signal: AbortSignal,
  warn: (text: string) => void,
): Promise<void> {
  const { view } = database.mount;
  const connection = await connections.get(view, dbName);
  if (!connection || connection.terminatesSessions === false) return;
  try {
    for (const name of await delayed.list(view, `${dbName}/`)) {
      const found = await delayed.get(view, `${dbName}/${name}`);
      const refusal = database.mount.system.takeoverRefusal?.();
      if (refusal) throw refusal;
      if (found) await terminate(database, connection, found, signal);
    }
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    warn(`expired users of "${dbName}" may still have sessions (${error.message}). Terminate them in the database`);
  }
}
