import { defineStaticPassword } from '@coffer/schedule';
import { statementsOf } from '@coffer/sdk';
import { changePassword } from './change-password.ts';
import { connectionForRole, connectionNamed } from './connection.ts';
import type { Connection } from './connection.ts';
import { newPassword } from './credential.ts';
import type { Database } from './database.ts';
import type { PasswordChange } from './driver/database-driver.ts';
import { staticRoles } from './static-role.ts';
import type { StaticRole } from './static-role.ts';

/** The passwords of static roles. */
export const { rotation: staticRotation, password: staticPassword } = defineStaticPassword({
  records: staticRoles,
  event: { type: 'database/rotate', dataAt: 'static-creds/' },
  keep: () => ({ hasNewServer: undefined }),
  make: async (database: Database, role) =>
    newPassword(database, await connectionNamed(database.mount.view, role.dbName), role.credential),
  change: async (database, role, { name, password, signal }) => {
    const connection = await connectionForRole(database.mount.view, role.dbName, name);
    return setPassword(database, connection, role, password, signal);
  },
  isSet: async (database, { dbName, username }, { password, signal }) =>
    database.letsIn(await connectionNamed(database.mount.view, dbName), username, password, signal),
});

/** In the database alone. @throws RequestError */
export function setPassword(
  database: Database,
  connection: Connection,
  { dbName, username, rotationStatements, password: former, hasNewServer }: StaticRole,
  password: string,
  signal: AbortSignal,
): Promise<void> {
  const change = {
    name: username,
    password,
    // A failed change sends the former password, to restore it.
    former: hasNewServer && !connection.details.self_managed ? '' : former,
    statements: statementsOf(rotationStatements),
    ...(connection.details.self_managed ? { ownPassword: former } : {}),
  };
  const set = (one: PasswordChange): Promise<void> =>
    database.ask(dbName, connection, signal, (driver, until) => driver.changePassword(one, until));
  return changePassword(set, change);
}
