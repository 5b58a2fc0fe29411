import { describeRotation, nextChangeOf, nextRotationMs, rotationOf } from '@coffer/schedule';
import { badRequest, defineIntent, definePath, field, listPath, statementsOf } from '@coffer/sdk';
import type { RequestContext, Response } from '@coffer/sdk';
import { connectionForRole, connectionNamed, connections } from './connection.ts';
import { credentialConfigOf, credentialFields, describeCredential, newPassword } from './credential.ts';
import { isNotLetIn } from './database.ts';
import type { Database } from './database.ts';
import { refuseLongTexts } from './long-texts.ts';
import { refuseConnectionUser } from './own-user.ts';
import { roles } from './role.ts';
import { statementsField } from './statements-field.ts';
import { staticRoles } from './static-role.ts';
import type { StaticRole } from './static-role.ts';
import { setPassword, staticRotation } from './static-rotation.ts';
import { tell } from './tell.ts';

export const staticRolesPath = listPath('static-roles', staticRoles, 'Lists the static roles.', 'The static roles');

const describe = (role: StaticRole): Readonly<Record<string, unknown>> => ({
  db_name: role.dbName,
  username: role.username,
  rotation_statements: role.rotationStatements,
  skip_import_rotation: role.skippedImportRotation ?? false,
  ...describeRotation(role.rotation),
  ...describeCredential(role.credential),
  ...(role.changedMs === undefined ? {} : { last_vault_rotation: new Date(role.changedMs).toISOString() }),
});

/** What is stored of it. */
export interface OwnPassword {
  readonly dbName: string;
  readonly username: string;
  readonly rotationStatements: readonly string[];
  readonly former: string;
  readonly next: string;
}

/** A user who changes the own password gets the former one back where no role comes of it: nobody else could help. */
export const takingOver = defineIntent('own-password', {
  async undo(database: Database, taken: OwnPassword, signal: AbortSignal): Promise<void> {
    const { dbName, username, rotationStatements, former, next } = taken;
    const connection = await connectionNamed(database.mount.view, dbName);
    const statements = statementsOf(rotationStatements);
    const change = { name: username, password: former, ownPassword: next, statements };
    try {
      await database.ask(dbName, connection, signal, (driver, until) => driver.changePassword(change, until));
    } catch (error) {
      if (!isNotLetIn(error)) throw error;
      database.mount.log.warn('a user has neither the former nor the new password: it stays as it is', { username });
    }
  },
});

export const staticRolePath = definePath('static-roles/:name', {
  fields: {
    name: field.name('Name of the static role.', { word: true }),
    db_name: field.string('Name of the connection.'),
    username: field.string('Name of the user, who is there already.'),
    rotation_period: field.duration('How often the password is changed; 5 seconds or more.'),
    rotation_schedule: field.string('When the password is changed, as in cron and in UTC, in place of a period.'),
    rotation_window: field.duration('How long after a time of the schedule it may still be changed; an hour or more.'),
    rotation_statements: statementsField(
      "Statements that change the password; {{name}} and {{password}} are replaced. The database's own way if not given.",
    ),
    password: field.string('Present password of the user, for connections that are self_managed.', { secret: true }),
    self_managed_password: field.string('The same, under an older name.', {
      secret: true,
      deprecated: true,
      newerName: 'password',
    }),
    skip_import_rotation: field.bool('Leave the password as it is until its first time comes.'),
    ...credentialFields,
  },
  help: { synopsis: 'Makes, shows, changes and removes roles for users who are there already.' },
  exists: (_: Database, { name }, { view }) => staticRoles.has(view, name),
  read: {
    summary: 'A static role, without the password',
    handler: async (_: Database, { name }, { view }): Promise<Response | undefined> => {
      const role = await staticRoles.get(view, name);
      return role && { data: describe(role) };
    },
  },
  update: {
    summary: 'Make or change a static role; a new one gets another password',
    handler: async (database: Database, fields, context): Promise<undefined> => {
      const { name } = fields;
      const { view, nowMs } = context;
      refuseLongTexts(fields);
      if (await roles.has(view, name)) throw badRequest('Role and Static Role names must be unique');
      const before = await staticRoles.get(view, name);
      const dbName = fields.db_name ?? before?.dbName ?? '';
      if (dbName === '') throw badRequest('database name is a required field: db_name is the name of a connection');
      const username = fields.username ?? before?.username ?? '';
      if (username === '') throw badRequest('username is a required field to create a static account');
      if (before && before.username !== username) throw badRequest('cannot update static account username');
      await refuseConnectionUser(view, dbName, username);
      const rotation = rotationOf(fields, before?.rotation);
      if (!rotation)
        throw badRequest('rotation_period is required to create static accounts, or rotation_schedule in its place');
      // Forms send empty texts for what nobody wrote.
      const sentPassword = fields.password || fields.self_managed_password || undefined;
      const isMoved = before?.password && before.dbName !== dbName && sentPassword === undefined;
      if (isMoved && (await connections.get(view, dbName))?.details.self_managed)
        throw badRequest('password: expected again, since the user of the role logs in to another database with it');
      const credential = credentialConfigOf(fields, before?.credential);
      if ((credential.type ?? 'password') !== 'password')
        throw badRequest(`credential_type "${String(credential.type)}": users who are there keep to passwords`);
      const after: StaticRole = {
        ...before,
        dbName,
        username,
        rotation,
        rotationStatements: fields.rotation_statements ?? before?.rotationStatements ?? [],
        credential,
        password: sentPassword ?? before?.password ?? '',
        // A password that is sent ends a change that hung.
        nextPassword: sentPassword === undefined ? before?.nextPassword : undefined,
        nextChangeMs: before ? nextChangeOf(before, nowMs, rotation) : nextRotationMs(rotation, nowMs),
      };
      const stored = before ? after : await takeOver(database, name, after, fields.skip_import_rotation, context);
      staticRoles.put(view, name, stored);
      await tell(database, view, before ? 'static-role-update' : 'static-role-create', 'static-roles', name);
      await staticRotation.at(database.mount, view, name, stored.nextChangeMs);
    },
  },
  delete: {
    summary: 'Remove a static role; the user stays, with the present password',
    handler: async (database: Database, { name }, { view }): Promise<undefined> => {
      staticRoles.delete(view, name);
      await tell(database, view, 'static-role-delete', 'static-roles', name);
      await staticRotation.cancel(database.mount, view, name);
    },
  },
});

/** A new role: from now on nobody else knows the password. */
async function takeOver(
  database: Database,
  name: string,
  role: StaticRole,
  skips: boolean | undefined,
  context: RequestContext,
): Promise<StaticRole> {
  const connection = await connectionForRole(context.view, role.dbName, name);
  const isOwn = connection.details.self_managed ?? false;
  if (isOwn && role.password === '')
    throw badRequest('password is required: the user changes it by itself, since the connection is self_managed');
  if (skips ?? connection.skipImportRotation) return { ...role, skippedImportRotation: true };
  return context.outside(takingOver, async (begin, signal) => {
    const password = await newPassword(database, connection, role.credential);
    const { dbName, username, rotationStatements, password: former } = role;
    if (isOwn) await begin({ dbName, username, rotationStatements, former, next: password });
    await setPassword(database, connection, role, password, signal);
    const changedMs = database.mount.clock.nowMs();
    return { ...role, password, changedMs, nextChangeMs: nextRotationMs(role.rotation, changedMs) };
  });
}
