import pg from 'pg';
import type { Client } from 'pg';
import { DatabaseFailure } from '../driver/database-driver.ts';
import { sessionList } from '../driver/server-sessions.ts';
import type { ServerSessions } from '../driver/server-sessions.ts';
import { LOCK_PATIENCE } from './drop-role.ts';
import { failureOf, isRefusal } from './server-failure.ts';

const ROLES = 'SELECT oid::text, rolname FROM pg_roles WHERE rolname = ANY($1::name[])';
/** A backend holds this lock from its authentication until after it has appeared in pg_stat_activity. */
const STARTING = `SELECT pid FROM pg_locks WHERE locktype = 'object' AND classid = 'pg_database'::regclass
  AND mode = 'RowExclusiveLock' AND pid IS NOT NULL`;
const OF_USERS = 'FROM pg_stat_activity WHERE usesysid = ANY($1::oid[]) AND pid <> pg_backend_pid()';

/** Sessions are found by the OID of their login role, which neither SET ROLE nor DROP ROLE changes. */
export async function sessionsOf(client: Client): Promise<ServerSessions> {
  const pids = async (text: string, ...values: readonly unknown[]): Promise<readonly number[]> =>
    (await client.query<{ pid: number }>(text, [...values])).rows.map(({ pid }) => pid);
  const [ownPid] = await pids('SELECT pid FROM pg_stat_activity WHERE pid = pg_backend_pid()');
  // Some compatible servers have the view, but leave it empty.
  if (ownPid === undefined) throw new DatabaseFailure('refused', 'the server does not list its sessions');
  // A pooler greets its clients with a process ID of its own making.
  const { processID } = client as Client & { readonly processID?: number | null };
  return {
    isPooled: processID !== ownPid,
    async identify({ names, mayLock }) {
      const { rows } = await client.query<{ oid: string; rolname: string }>(ROLES, [names]);
      for (const { rolname } of mayLock ? rows : [])
        await client
          .query(`${LOCK_PATIENCE}; ALTER ROLE ${pg.escapeIdentifier(rolname)} NOLOGIN`)
          .catch((error: unknown) => {
            // The role's own transaction can block this. Its sessions are terminated again after the drop.
            if (!isRefusal(error)) throw error;
          });
      return rows.map(({ oid }) => oid);
    },
    list: async (users) => [
      ...(await pids(STARTING)).map((id) => ({ id, isStarting: true })),
      ...(await pids(`SELECT pid ${OF_USERS}`, users)).map((id) => ({ id, isStarting: false })),
    ],
    async terminate(ids, users) {
      await pids(`SELECT pg_terminate_backend(pid) ${OF_USERS} AND pid = ANY($2)`, users, ids).catch(
        (error: unknown) => {
          throw failureOf(error, `failed to terminate ${sessionList(ids)}`, []);
        },
      );
      await client.query('SELECT pg_sleep(0.02)');
    },
    ofDroppedUsers: () => pids('SELECT pid FROM pg_stat_activity WHERE usesysid IS NOT NULL AND usename IS NULL'),
  };
}
