import { badRequest, definePath, field, listPath, returns, sharingFields } from '@coffer/sdk';
import type { DataOf } from '@coffer/sdk';
import { connections } from './connection.ts';
import { rejectCredentialFault } from './credential-faults.ts';
import { credentialConfigOf, credentialFields, describeCredential } from './credential.ts';
import type { Database } from './database.ts';
import { keepRole } from './former-connections.ts';
import { refuseLongTexts } from './long-texts.ts';
import { roles } from './role.ts';
import type { Role } from './role.ts';
import { statementsField } from './statements-field.ts';
import { staticRoles } from './static-role.ts';
import { tell } from './tell.ts';
import { warnOfStatements } from './unused-statements.ts';
import { roleResponse } from './responses.ts';

export const rolesPath = listPath('roles', roles, 'Lists the roles.', 'The roles');

const describe = (role: Role): DataOf<typeof roleResponse> => ({
  db_name: role.dbName,
  creation_statements: role.creationStatements,
  revocation_statements: role.revocationStatements,
  rollback_statements: role.rollbackStatements,
  renew_statements: role.renewStatements,
  default_ttl: role.defaultTtlSeconds,
  max_ttl: role.maxTtlSeconds,
  ...describeCredential(role.credential),
  ...(role.isSharedPerEntity ? { share_per_entity: true } : {}),
});

export const rolePath = definePath('roles/:name', {
  fields: {
    name: field.name('Name of the role.', { word: true }),
    db_name: field.string('Name of the connection.'),
    creation_statements: statementsField(
      'Statements that create a user; {{name}}, {{password}} and {{expiration}} are substituted.',
    ),
    revocation_statements: statementsField("Statements that revoke a user. Default: the plugin's own."),
    rollback_statements: statementsField('Statements that roll back a failed user creation.'),
    renew_statements: statementsField("Statements that extend a user's validity to {{expiration}} on renewal."),
    default_ttl: field.duration("Default lease TTL. Default: the mount's default TTL.", { defaultsToMount: true }),
    max_ttl: field.duration("Maximum lease TTL. Default: the mount's maximum TTL.", { defaultsToMount: true }),
    ...credentialFields,
    ...sharingFields,
  },
  help: { synopsis: 'Manages roles for dynamic credentials.' },
  exists: (_: Database, { name }, { view }) => roles.has(view, name),
  read: {
    summary: 'A role',
    response: roleResponse,
    handler: async (_: Database, { name }, { view }) => {
      const role = await roles.get(view, name);
      return role && { data: describe(role) };
    },
  },
  update: {
    summary: 'Create or update a role',
    response: returns.empty,
    handler: async (database: Database, fields, context): Promise<undefined> => {
      const { view, warn } = context;
      const { name } = fields;
      refuseLongTexts(fields);
      if (await staticRoles.has(view, name)) throw badRequest('Role and Static Role names must be unique');
      const before = await roles.get(view, name);
      const dbName = fields.db_name ?? before?.dbName ?? '';
      if (dbName === '') throw badRequest('database name is required: db_name is the name of a connection');
      const role: Role = {
        dbName,
        creationStatements: fields.creation_statements ?? before?.creationStatements ?? [],
        revocationStatements: (fields.revocation_statements ?? before?.revocationStatements ?? []).filter(Boolean),
        rollbackStatements: fields.rollback_statements ?? before?.rollbackStatements ?? [],
        renewStatements: fields.renew_statements ?? before?.renewStatements ?? [],
        defaultTtlSeconds: fields.default_ttl ?? before?.defaultTtlSeconds ?? 0,
        maxTtlSeconds: fields.max_ttl ?? before?.maxTtlSeconds ?? 0,
        credential: credentialConfigOf(fields, before?.credential),
        isSharedPerEntity: fields.share_per_entity ?? before?.isSharedPerEntity ?? false,
      };
      const connection = await connections.get(view, dbName);
      rejectCredentialFault(connection, role);
      if (before && before.dbName !== dbName) await keepRole(database, context, name, before);
      roles.put(view, name, role);
      await tell(database, view, before ? 'role-update' : 'role-create', 'roles', name);
      // It is no error, since a role may be written before its connection.
      if (!connection) warn(`db_name: there is no connection "${dbName}", so the role cannot issue credentials yet`);
      warnOfStatements(warn, connection, describe(role), role.credential);
    },
  },
  delete: {
    summary: 'Delete a role; its users remain until their leases expire',
    removes: (_: Database, { name }) => ({ leases: [`creds/${name}/`] }),
    response: returns.empty,
    handler: async (database: Database, { name }, context): Promise<undefined> => {
      const { view } = context;
      const role = await roles.get(view, name);
      if (role) await keepRole(database, context, name, role);
      roles.delete(view, name);
      await tell(database, view, 'role-delete', 'roles', name);
    },
  },
});
