/* The database accounts that connections and static roles use, so that no rotation locks another one out. */
import { configuredUsers, usersOf } from '@coffer/schedule';
import { RequestError, badRequest, claimAccount, claimTakeover } from '@coffer/sdk';
import type { AccountUse, ExternalAccounts, RequestContext } from '@coffer/sdk';
import { connections, driverTypeOf, settingsOf } from './connection.ts';
import type { Connection } from './connection.ts';
import type { Database } from './database.ts';
import { DatabaseFailure } from './driver/database-driver.ts';
import { externalServerOf } from './external/external-connection.ts';
import { withSharedPassword } from './former-connections.ts';
import { activeRotation } from './root-rotation.ts';
import type { RotatedUser, ServerAccount } from './server-accounts.ts';
import { allStaticRoles, staticRoles } from './static-role.ts';
import type { StaticRole } from './static-role.ts';

/** Returns undefined for stored settings that are invalid. */
function accountOf(connection: Connection, role?: RotatedUser): ServerAccount | undefined {
  if (connection.external)
    return { endpoints: [externalServerOf(connection)], names: [role?.username ?? connection.details.username ?? ''] };
  try {
    return driverTypeOf(connection).accountOf(settingsOf(connection), role);
  } catch (error) {
    if (error instanceof DatabaseFailure || error instanceof RequestError) return undefined;
    throw error;
  }
}

function idsOf({ endpoints, names }: ServerAccount): readonly string[] {
  const known = names.filter((name) => name !== '');
  return endpoints.flatMap((endpoint) => known.map((name) => `database ${endpoint} ${name}`));
}

function connectionUse(name: string, connection: Connection): AccountUse | undefined {
  const account = accountOf(connection);
  if (!account) return undefined;
  return {
    path: `config/${name}`,
    ids: connection.details.self_managed ? [] : idsOf(account),
    qualifier: account.qualifier,
    isRotated: activeRotation(connection) !== undefined || connection.nextPassword !== undefined,
    roleSettings: JSON.stringify([account, accountOf(connection, { username: '', rotationStatements: [] })]),
  };
}

function roleUse(name: string, role: StaticRole, connection: Connection | undefined): AccountUse | undefined {
  if (!connection) return undefined;
  const accounts = usersOf(role).flatMap(({ username }) => accountOf(connection, { ...role, username }) ?? []);
  if (accounts.length === 0) return undefined;
  // A plugin's user can have both a password and a key pair.
  const qualifier = connection.external ? role.credential.type : accounts.flatMap((account) => account.qualifier ?? []);
  return { path: `static-roles/${name}`, ids: accounts.flatMap(idsOf), qualifier, isRotated: true };
}

export const externalAccounts: ExternalAccounts<Database> = {
  keys: [connections.prefix, staticRoles.prefix],
  async useOf(view, key): Promise<AccountUse | undefined> {
    const connectionName = connections.nameOf(key);
    if (connectionName !== undefined) {
      const connection = await connections.get(view, connectionName);
      return connection && connectionUse(connectionName, connection);
    }
    const name = staticRoles.nameOf(key) ?? '';
    const role = await staticRoles.get(view, name);
    return role && roleUse(name, role, await connections.get(view, role.dbName));
  },
  async formerUser({ mount, servers }, isSame, rotatedKey = ''): Promise<string | undefined> {
    const rotatedName = connections.nameOf(rotatedKey);
    const rotated = rotatedName === undefined ? undefined : await connections.get(mount.view, rotatedName);
    const found = await servers.copies.findNeeded((copy, name) => {
      // The rotated connection revokes its own leases, and passes its new password on to other copies.
      if (rotated && (name === rotatedName || withSharedPassword(copy, rotated))) return false;
      const use = connectionUse(name, copy);
      return use !== undefined && isSame(use);
    });
    return found === undefined ? undefined : `config/${found}`;
  },
};

/** Whether two names in a role with these statements lead to one user, as when the server ignores their case. */
export function isSameUser(
  connection: Connection | undefined,
  rotationStatements: readonly string[],
  one: string,
  other: string,
): boolean {
  const namesOf = (username: string): readonly string[] =>
    (connection && accountOf(connection, { username, rotationStatements })?.names) ?? [username];
  const otherNames = namesOf(other);
  return namesOf(one).some((name) => otherNames.includes(name));
}

/**
 * Rejects a static role for the user of its own connection, which could never log in again.
 *
 * @param prefix of the message, which names the field
 * @throws RequestError
 */
export function rejectOwnUser(connection: Connection | undefined, role: RotatedUser, prefix = 'username: '): void {
  if (!connection || connection.details.self_managed) return;
  const ownNames = accountOf(connection)?.names ?? [];
  if (!accountOf(connection, role)?.names.some((name) => ownNames.includes(name))) return;
  throw badRequest(
    `${prefix}"${role.username}" is the root user of the connection itself: rotate it with rotate-root, ` +
      'and use a different user here',
  );
}

/** Call it before the role's password is changed or the role is stored. @throws RequestError */
export async function claimRoleAccount(
  context: RequestContext,
  name: string,
  role: StaticRole,
  connection: Connection | undefined,
): Promise<void> {
  const { primary, alternate } = configuredUsers(role);
  rejectOwnUser(connection, { ...role, username: primary.username });
  if (alternate) rejectOwnUser(connection, { ...role, username: alternate.username }, '');
  await claimTakeover(context, staticRoles.key(name), roleUse(name, role, connection));
}

/** Claims the account of a connection, and those of the static roles that move with it. @throws RequestError */
export async function claimConnectionAccounts(
  context: RequestContext,
  name: string,
  before: Connection | undefined,
  after: Connection,
): Promise<void> {
  const use = connectionUse(name, after);
  await claimAccount(context, connections.key(name), use);
  if (before && connectionUse(name, before)?.roleSettings === use?.roleSettings) return;
  for await (const [roleName, role] of allStaticRoles(context.view))
    if (role.dbName === name) await claimAccount(context, staticRoles.key(roleName), roleUse(roleName, role, after));
}
