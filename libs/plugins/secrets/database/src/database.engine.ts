import type { EngineType, MountContext } from '@coffer/sdk';
import { SecretsEngine } from '@coffer/sdk-nest';
import { externalAccounts } from './account-uses.ts';
import { checkPath } from './check.path.ts';
import { connectionPath, connectionsPath } from './config.path.ts';
import { connections } from './connection.ts';
import { credsPath } from './creds.path.ts';
import { Database } from './database.ts';
import { delayedTermination, terminateDelayed } from './delayed-sessions.ts';
import { importPaths } from './import.path.ts';
import { records } from './record-kinds.ts';
import { reloadPath, resetPath } from './reset.path.ts';
import { roleKinds } from './role-kinds.ts';
import { rolePath, rolesPath } from './roles.path.ts';
import { rootPassword, rootRotation } from './root-rotation.ts';
import { rotateRolePath, rotateRootPath } from './rotate.path.ts';
import { staticCredsPath } from './static-creds.path.ts';
import { staticRolePath, staticRolesPath, takingOver } from './static-roles.path.ts';
import { staticPassword, staticRotation } from './static-rotation.ts';
import { syncSource } from './sync-source.ts';
import { unverifiedConnections } from './tls-default.ts';
import { warnOfUnusableConnections } from './unusable-connections.ts';
import { makingUser, sharedUser, userSecret } from './user.ts';
import { externalSessions } from './sessions.ts';

/** Makes users in databases, and changes the passwords of those that are there. */
@SecretsEngine()
export class DatabaseEngine implements EngineType<Database> {
  readonly help = {
    synopsis: 'Generates dynamic database credentials and rotates static ones.',
    description:
      'config/<name> defines a connection, roles/<name> defines how users are created, and creds/<name> creates one. ' +
      'static-roles/<name> rotates the password of an existing user.',
  };
  readonly roles = roleKinds;
  readonly externalAccounts = externalAccounts;
  readonly records = records;
  readonly externalSessions = externalSessions;
  readonly syncSource = syncSource;
  readonly periodicWork = 'maintenance';
  readonly conditions = [unverifiedConnections];
  readonly paths = [
    connectionsPath,
    connectionPath,
    checkPath,
    resetPath,
    reloadPath,
    rolesPath,
    rolePath,
    credsPath,
    staticRolesPath,
    staticRolePath,
    staticCredsPath,
    rotateRootPath,
    rotateRolePath,
    ...importPaths,
  ];
  readonly secretTypes = [userSecret, sharedUser.secretType];
  readonly intentTypes = [makingUser, takingOver, rootPassword, staticPassword];
  readonly taskTypes = [staticRotation, rootRotation, delayedTermination];

  create(mount: MountContext): Database {
    return new Database(mount);
  }

  /** Connections end with the lead: only the active node has some. */
  start(database: Database, signal: AbortSignal): void {
    signal.addEventListener('abort', () => database.forgetAll(), { once: true });
    // Not awaited: the mount must not wait for a database.
    warnOfUnusableConnections(database, signal).catch((error: unknown) => {
      if (!signal.aborted) database.mount.log.error('failed to check the database connections', { error });
    });
  }

  stop(database: Database): void {
    database.forgetAll();
  }

  async periodic(database: Database): Promise<void> {
    await database.servers.copies.sweep();
    await database.formerRoles.sweep();
  }

  async cleanUp(database: Database, signal: AbortSignal): Promise<void> {
    const { view, log } = database.mount;
    for (const name of await connections.list(view))
      await terminateDelayed(database, name, signal, (text) => log.warn(text));
  }

  invalidate(database: Database, key: string): void {
    const name = connections.nameOf(key);
    if (name !== undefined) database.forget(name);
  }

  invalidateAll(database: Database): void {
    database.forgetAll();
  }
}
