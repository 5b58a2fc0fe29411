import { badRequest, definePath, field, listPath, sharingFields } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import { credentialConfigOf, credentialFields, describeCredential } from './credential.ts';
import type { Database } from './database.ts';
import { refuseLongTexts } from './long-texts.ts';
import { roles } from './role.ts';
import type { Role } from './role.ts';
import { statementsField } from './statements-field.ts';
import { staticRoles } from './static-role.ts';
import { tell } from './tell.ts';

export const rolesPath = listPath('roles', roles, 'Lists the roles.', 'The roles');

const describe = (role: Role): Readonly<Record<string, unknown>> => ({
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
      'Statements that make a user; {{name}}, {{password}} and {{expiration}} are replaced.',
    ),
    revocation_statements: statementsField("Statements that remove a user; the database's own way if not given."),
    rollback_statements: statementsField('Statements that remove a user who was not given out.'),
    renew_statements: statementsField('Statements that let a user live until {{expiration}}.'),
    default_ttl: field.duration("How long users live; the mount's default if not given."),
    max_ttl: field.duration("How long users live at most; the mount's maximum if not given."),
    ...credentialFields,
    ...sharingFields,
  },
  help: { synopsis: 'Makes, shows, changes and removes roles that make users.' },
  exists: (_: Database, { name }, { view }) => roles.has(view, name),
  read: {
    summary: 'A role',
    handler: async (_: Database, { name }, { view }): Promise<Response | undefined> => {
      const role = await roles.get(view, name);
      return role && { data: describe(role) };
    },
  },
  update: {
    summary: 'Make or change a role',
    handler: async (database: Database, fields, { view }): Promise<undefined> => {
      const { name } = fields;
      refuseLongTexts(fields);
      if (await staticRoles.has(view, name)) throw badRequest('Role and Static Role names must be unique');
      const before = await roles.get(view, name);
      const dbName = fields.db_name ?? before?.dbName ?? '';
      if (dbName === '') throw badRequest('database name is required: db_name is the name of a connection');
      roles.put(view, name, {
        dbName,
        creationStatements: fields.creation_statements ?? before?.creationStatements ?? [],
        revocationStatements: (fields.revocation_statements ?? before?.revocationStatements ?? []).filter(Boolean),
        rollbackStatements: fields.rollback_statements ?? before?.rollbackStatements ?? [],
        renewStatements: fields.renew_statements ?? before?.renewStatements ?? [],
        defaultTtlSeconds: fields.default_ttl ?? before?.defaultTtlSeconds ?? 0,
        maxTtlSeconds: fields.max_ttl ?? before?.maxTtlSeconds ?? 0,
        credential: credentialConfigOf(fields, before?.credential),
        isSharedPerEntity: fields.share_per_entity ?? before?.isSharedPerEntity ?? false,
      });
      await tell(database, view, before ? 'role-update' : 'role-create', 'roles', name);
    },
  },
  delete: {
    summary: 'Remove a role; its users live until their leases end',
    handler: async (database: Database, { name }, { view }): Promise<undefined> => {
      roles.delete(view, name);
      await tell(database, view, 'role-delete', 'roles', name);
    },
  },
});
