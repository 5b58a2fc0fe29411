import type { PluginUser, RequestContext } from '@coffer/sdk';
import type { Connection } from '../connection.ts';
import type { Database } from '../database.ts';
import { newCredential } from '../new-credential.ts';
import type { NewCredential } from '../new-credential.ts';
import type { Role } from '../role.ts';
import { harmless } from '../user-name.ts';
import { serverOf } from '../user-server.ts';
import { makingUser } from '../user.ts';
import type { User } from '../user.ts';

/**
 * An external plugin chooses the name of the user, so the intent can be stored only afterwards: a crash of the node in
 * between leaves a user whose credentials nobody has.
 */
export function makeExternalUser(
  database: Database,
  connection: Connection,
  roleName: string,
  role: Role,
  expiresMs: number,
  context: RequestContext,
): Promise<{ readonly user: User & { readonly id: string }; readonly credential: NewCredential['data'] }> {
  const { mount } = database;
  const { dbName, revocationStatements } = role;
  return context.outside(makingUser, async (begin, signal) => {
    const displayName = harmless(context.caller?.displayName ?? '');
    const names = { DisplayName: displayName, RoleName: roleName, Username: '' };
    const made = await newCredential(database, connection, role, names, context);
    const wanted = {
      displayName,
      roleName,
      credential: credentialOf(made),
      expiresMs,
      // As they were written: to some plugins a JSON list is one statement.
      statements: role.creationStatements,
      rollbackStatements: role.rollbackStatements,
    };
    // Not canceled with the request: without the response, nobody could remove the user.
    const username = await database.ask(dbName, connection, mount.signal, (driver, until) =>
      driver.createNamedUser(wanted, until),
    );
    const user = {
      id: mount.random.uuid(),
      username,
      role: roleName,
      dbName,
      revocationStatements,
      mayComeAgain: false,
    };
    const begun = { ...user, server: serverOf(connection), rollbackStatements: [] };
    // `begin` stores nothing for a request that has ended.
    if (signal.aborted) (await makingUser.record(mount, begun)).abandon();
    await begin(begun);
    return { user, credential: made.data };
  });
}

function credentialOf({
  password,
  values: { public_key: publicKeyPem, subject },
}: NewCredential): PluginUser['credential'] {
  if (publicKeyPem !== undefined) return { type: 'rsa_private_key', publicKeyPem };
  if (subject !== undefined) return { type: 'client_certificate', subject: subject.replace(/^\//, '') };
  return { type: 'password', password };
}
