import { importedUser, importedUserFields } from '@coffer/schedule';
import { badRequest, definePath, field, returns } from '@coffer/sdk';
import { rejectOwnUser } from './account-uses.ts';
import { connectionFields, writeConnection } from './config.path.ts';
import { connectionNamed, connections } from './connection.ts';
import { credentialConfigOf } from './credential.ts';
import type { Database } from './database.ts';
import { refuseLongTexts } from './long-texts.ts';
import { roles } from './role.ts';
import { statementsField } from './statements-field.ts';
import { checkStaticCredential, importedPrivateKey, staticCredentialFields } from './static-key-pair.ts';
import { staticRoles } from './static-role.ts';
import { staticRotation } from './static-rotation.ts';
import { tell } from './tell.ts';
import { warnOfStatements } from './unused-statements.ts';

const connectionPath = definePath('import/config/:name', {
  fields: connectionFields,
  help: {
    synopsis: 'Imports a connection from another server, without connecting to the database.',
    description: 'Used by `coffer operator import`. An existing connection is never overwritten.',
  },
  sudo: true,
  actsAs: ({ name }) => [['create', `config/${name}`]],
  moreFields: true,
  update: {
    summary: 'Import a connection',
    response: returns.empty,
    handler: async (database: Database, sent, context) => {
      if (await connections.has(context.view, sent.name))
        throw badRequest(`the connection "${sent.name}" already exists`);
      return writeConnection(database, sent, context, { isOffline: true });
    },
  },
});

const staticRolePath = definePath('import/static-roles/:name', {
  fields: {
    name: field.name('Name of the static role.', { word: true }),
    db_name: field.string('Name of the connection.', { default: '' }),
    ...importedUserFields,
    rotation_statements: statementsField('Statements that rotate the password.'),
    skip_import_rotation: field.bool('Whether the role was created without a rotation.', { default: false }),
    ...staticCredentialFields,
    rsa_private_key: field.string('Current private key, in PEM.', { secret: true }),
  },
  help: {
    synopsis: 'Imports a static role from another server, keeping its password and its rotation schedule.',
    description: 'Used by `coffer operator import`. An existing role is never overwritten.',
  },
  sudo: true,
  actsAs: ({ name }) => [['create', `static-roles/${name}`]],
  update: {
    summary: 'Import a static role',
    response: returns.empty,
    handler: async (database: Database, sent, { view, nowMs, warn }): Promise<undefined> => {
      const { name, db_name: dbName } = sent;
      refuseLongTexts(sent);
      if ((await roles.has(view, name)) || (await staticRoles.has(view, name)))
        throw badRequest(`the role "${name}" already exists`);
      const user = importedUser(sent, nowMs);
      const credential = credentialConfigOf(sent, undefined);
      const connection = await connectionNamed(view, dbName);
      checkStaticCredential(credential, connection);
      const rotationStatements = sent.rotation_statements ?? [];
      rejectOwnUser(connection, { username: user.username, rotationStatements });
      staticRoles.put(view, name, {
        ...user,
        dbName,
        credential,
        privateKey: sent.rsa_private_key ? importedPrivateKey(sent.rsa_private_key, credential) : undefined,
        rotationStatements,
        skippedImportRotation: sent.skip_import_rotation,
      });
      await staticRotation.at(database.mount, view, name, user.nextChangeMs);
      await tell(database, view, 'static-role-create', 'static-roles', name);
      warnOfStatements(warn, connection, sent, credential);
    },
  },
});

export const importPaths = [connectionPath, staticRolePath];
