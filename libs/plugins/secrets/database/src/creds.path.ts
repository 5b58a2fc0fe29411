import { badRequest, definePath, field, requestedExpiryMs, requestedTtlField, withRequestedTtl } from '@coffer/sdk';
import type { RequestContext, ResponseOf } from '@coffer/sdk';
import { passwordStatements, removalStatements } from './checked-statements.ts';
import { connectionForRole, driverTypeOf } from './connection.ts';
import type { Connection } from './connection.ts';
import { rejectCredentialFault } from './credential-faults.ts';
import { toldToClient } from './database.ts';
import type { Database } from './database.ts';
import { makeExternalUser } from './external/external-user.ts';
import { newCredential } from './new-credential.ts';
import type { NewCredential } from './new-credential.ts';
import { roles } from './role.ts';
import type { Role } from './role.ts';
import { tell } from './tell.ts';
import { newUserName } from './user-name.ts';
import { serverOf } from './user-server.ts';
import { makingUser, nameKey, namedUsers, sharedUser, userSecret, withGrace } from './user.ts';
import type { User } from './user.ts';
import { credsResponse } from './responses.ts';

export const credsPath = definePath('creds/:name', {
  fields: { name: field.name('Name of the role.', { word: true }), ttl: requestedTtlField },
  limitedBy: ['roles/:name'],
  issues: 'lease',
  help: { synopsis: 'Generates dynamic credentials: a database user that is dropped when its lease expires.' },
  read: {
    summary: 'Username and password of a new user',
    runs: 'active',
    response: credsResponse,
    handler: async (database: Database, { name, ttl }, context) => {
      const role = await roles.get(context.view, name);
      if (!role) throw badRequest(`unknown role: ${name}`);
      // Also for who only joins in what another token of the entity got.
      const connection = await connectionForRole(context.view, role.dbName, name);
      rejectCredentialFault(connection, role);
      const sharing = { name, role, isShared: role.isSharedPerEntity };
      const make = (own: RequestContext) => makeCreds(database, connection, { name, role, ttl }, own);
      return withRequestedTtl(await sharedUser.answer(database, sharing, context, make), ttl, context);
    },
  },
});

async function makeCreds(
  database: Database,
  connection: Connection,
  { name, role, ttl }: { readonly name: string; readonly role: Role; readonly ttl: number | undefined },
  context: RequestContext,
): Promise<ResponseOf<typeof credsResponse>> {
  const terms = { ttlSeconds: role.defaultTtlSeconds, maxTtlSeconds: role.maxTtlSeconds };
  const expiresMs = requestedExpiryMs(terms, ttl, context);
  const make = connection.external ? makeExternalUser : makeUser;
  const { user, credential } = await make(database, connection, name, role, withGrace(expiresMs), context);
  await tell(database, context.view, 'creds-create', 'creds', name);
  const server = serverOf(connection);
  if (user.mayComeAgain) namedUsers.put(context.view, nameKey(user), { id: user.id, role: name, server });
  const secret = userSecret.grant({ ...user, server }, terms);
  return { data: { username: user.username, ...credential }, secret };
}

async function makeUser(
  database: Database,
  connection: Connection,
  roleName: string,
  role: Role,
  expiresMs: number,
  context: RequestContext,
): Promise<{ readonly user: User & { readonly id: string }; readonly credential: NewCredential['data'] }> {
  const { dbName, revocationStatements, rollbackStatements } = role;
  const written = passwordStatements(connection, 'creation_statements', role.creationStatements, role.credential);
  const statements = written.length > 0 ? written : driverTypeOf(connection).creationStatements;
  refuseKeys(connection, role);
  if (statements.length === 0) throw badRequest('empty creation statements: the role has no creation_statements');
  const home = databaseOf(connection, statements);
  return context.outside(makingUser, async (begin, signal) => {
    const { mount, users } = database;
    const parts = { DisplayName: context.caller?.displayName ?? '', RoleName: roleName };
    const username = newUserName(connection, parts, mount);
    const mayComeAgain = Boolean(connection.details.username_template);
    return database.userLocks.run(username, async () => {
      // A user who was there before must not be dropped, also after a crash.
      if (
        mayComeAgain &&
        (await database.ask(dbName, connection, signal, (driver, until) => driver.hasUser(username, until, home)))
      )
        throw badRequest(`username_template generated "${username}", but that user already exists`);
      const names = { ...parts, Username: username };
      const { data, password, values } = await newCredential(database, connection, role, names, context);
      const place = { dbName, ...(home !== undefined && { database: home }) };
      const user = { id: mount.random.uuid(), username, role: roleName, ...place, revocationStatements, mayComeAgain };
      const begun = { ...user, server: serverOf(connection), rollbackStatements };
      await begin(begun);
      const undoing = removalStatements(rollbackStatements, mount.random);
      const wanted = { name: username, password, values, expiresMs, statements, rollbackStatements: undoing };
      await users.make(begun, () =>
        database.ask(dbName, connection, signal, (driver, until) => driver.createUser(wanted, until)),
      );
      const instanceId = await database.ask(dbName, connection, signal, (driver, until) => driver.instanceId(until));
      return { user: { ...user, instanceId }, credential: data };
    });
  });
}

/** @throws RequestError for statements that the driver cannot read */
function databaseOf(connection: Connection, statements: readonly string[]): string | undefined {
  try {
    return driverTypeOf(connection).databaseOf?.(statements);
  } catch (error) {
    throw toldToClient(error);
  }
}

/** @throws RequestError where the database knows passwords alone */
function refuseKeys(connection: Connection, { credential: { type = 'password' } }: Role): void {
  if (type !== 'password' && !driverTypeOf(connection).takesKeys)
    throw badRequest(`credential_type "${type}": ${connection.pluginName} supports only passwords`);
}
