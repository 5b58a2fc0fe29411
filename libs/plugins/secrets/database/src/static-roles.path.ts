import {
  alternateUsernameField,
  configuredUsers,
  describeRotation,
  describeUsers,
  nextChangeOf,
  nextRotationMs,
  rejectValidFormer,
  revocationFailure,
  rotationOf,
  warnOfKeptPasswords,
  withErrorPrefix,
  withLoginCheck,
} from '@coffer/schedule';
import {
  RequestError,
  badRequest,
  credentialGuard,
  defineIntent,
  definePath,
  field,
  invalidField,
  listPath,
  returns,
  statementsOf,
} from '@coffer/sdk';
import type { DataOf, RequestContext } from '@coffer/sdk';
import { checkLoggedStaticRole } from './logged-static-role.ts';
import { passwordFault } from './checked-statements.ts';
import { connectionForRole, connectionNamed, connections } from './connection.ts';
import { rejectCredentialFault } from './credential-faults.ts';
import { credentialConfigOf, describeCredential } from './credential.ts';
import { isNotLetIn } from './database.ts';
import type { Database } from './database.ts';
import { refuseLongTexts } from './long-texts.ts';
import { warnOfUnsavedUsers } from './redis/unsaved-users.ts';
import { replacementPassword } from './replacement-password.ts';
import { roles } from './role.ts';
import { statementsField } from './statements-field.ts';
import { withAlternate } from './static-alternate.ts';
import { checkStaticCredential, isPrivateKey, staticCredentialFields } from './static-key-pair.ts';
import { staticRoles, withNewServer } from './static-role.ts';
import type { StaticRole } from './static-role.ts';
import { discardBeforeTakeOver } from './secondary-password.ts';
import { newSecret, setPassword, staticPasswords, staticRotation } from './static-rotation.ts';
import { tell } from './tell.ts';
import { warnOfStatements } from './unused-statements.ts';
import { staticRoleResponse } from './responses.ts';

export const staticRolesPath = listPath('static-roles', staticRoles, 'Lists the static roles.', 'The static roles');

const describe = (role: StaticRole): DataOf<typeof staticRoleResponse> => ({
  db_name: role.dbName,
  ...describeUsers(role),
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
  resource: ({ dbName, username }) => `${dbName}/${username}`,
  async undo(database: Database, taken: OwnPassword, signal: AbortSignal): Promise<void> {
    const { dbName, username, rotationStatements, former, next } = taken;
    const connection = await connectionNamed(database.mount.view, dbName);
    // Such statements were refused, and have changed nothing.
    if (passwordFault(connection, 'rotation_statements', rotationStatements)) return;
    const statements = statementsOf(rotationStatements);
    const change = { name: username, password: former, ownPassword: next, statements };
    try {
      await database.ask(dbName, connection, signal, (driver, until) => driver.changePassword(change, until));
    } catch (error) {
      if (!isNotLetIn(error)) throw error;
      database.mount.log.warn(
        'the database accepts neither the old nor the new password of a user; leaving it unchanged',
        { username },
      );
    }
  },
});

export const staticRolePath = definePath('static-roles/:name', {
  fields: {
    name: field.name('Name of the static role.', { word: true }),
    db_name: field.string('Name of the connection.'),
    username: field.string('Name of the existing database user.'),
    alternate_username: alternateUsernameField,
    rotation_period: field.duration('Interval of password rotation; at least 5 seconds.'),
    rotation_schedule: field.string('Cron schedule (UTC) of password rotation, instead of rotation_period.'),
    rotation_window: field.duration('How long after a scheduled time the rotation may still run; at least 1h.'),
    rotation_statements: statementsField(
      "Rotation statements; {{name}} and {{password}} or {{public_key}} are substituted. Default: the plugin's own.",
    ),
    password: field.string('Current password of the user, for self_managed connections.', { secret: true }),
    self_managed_password: field.string('Deprecated alias of password.', {
      secret: true,
      deprecated: true,
      newerName: 'password',
    }),
    skip_import_rotation: field.bool(
      'Do not rotate the password when the role is created, or of a new alternate_username. With ' +
        'alternate_username, rotations also try no login.',
    ),
    ...staticCredentialFields,
  },
  help: { synopsis: 'Manages static roles, which rotate the passwords of existing users.' },
  exists: (_: Database, { name }, { view }) => staticRoles.has(view, name),
  read: {
    summary: 'A static role, without the password',
    response: staticRoleResponse,
    handler: async (_: Database, { name }, { view }) => {
      const role = await staticRoles.get(view, name);
      return role && { data: describe(role) };
    },
  },
  update: {
    summary: 'Create or update a static role; creating it rotates the password',
    response: returns.empty,
    checkLogged: checkLoggedStaticRole,
    handler: async (database: Database, fields, context): Promise<undefined> => {
      const { name } = fields;
      const { view, nowMs } = context;
      refuseLongTexts(fields);
      if (await roles.has(view, name)) throw badRequest('Role and Static Role names must be unique');
      const before = await staticRoles.get(view, name);
      const dbName = fields.db_name ?? before?.dbName ?? '';
      if (dbName === '') throw badRequest('database name is a required field: db_name is the name of a connection');
      const formerName = before && configuredUsers(before).primary.username;
      const username = fields.username ?? formerName ?? '';
      if (username === '') throw badRequest('username is a required field to create a static account');
      if (before && formerName !== username) throw badRequest('cannot update static account username');
      const rotation = rotationOf(fields, before?.rotation);
      if (!rotation)
        throw badRequest(
          'rotation_period is required to create static accounts, unless rotation_schedule is set',
          'rotation_period',
        );
      const credential = credentialConfigOf(fields, before?.credential);
      const connection = await connections.get(view, dbName);
      checkStaticCredential(credential, connection);
      // Forms send empty texts for what nobody wrote.
      const password = fields.password || fields.self_managed_password || undefined;
      const sent = credential.type === 'rsa_private_key' ? undefined : password;
      if (sent !== password) context.warn('password has no effect with credential_type=rsa_private_key');
      const sentPassword = before ? await replacementPassword(database, before, { dbName, sent }, context) : sent;
      const isMoved = before?.password && before.dbName !== dbName && sentPassword === undefined;
      const guard = await credentialGuard(context);
      if (isMoved && connection?.details.self_managed)
        guard({ credential: 'password', change: 'db_name changes to a self_managed connection' });
      const after: StaticRole = {
        ...(before && before.dbName !== dbName ? withNewServer(before) : before),
        dbName,
        username: before?.username ?? username,
        rotation,
        rotationStatements: fields.rotation_statements ?? before?.rotationStatements ?? [],
        credential,
        // Only a write that names a user acts on it, but Terraform expects to read back what it has sent.
        skippedImportRotation: fields.skip_import_rotation ?? before?.skippedImportRotation ?? false,
        password: sentPassword ?? before?.password ?? '',
        // A password that is sent ends a change that hung.
        nextPassword: sentPassword === undefined ? before?.nextPassword : undefined,
        nextChangeMs: before ? nextChangeOf(before, nowMs, rotation) : nextRotationMs(rotation, nowMs),
      };
      rejectCredentialFault(connection, after);
      const skips = fields.skip_import_rotation ?? (!before && connection?.skipImportRotation === true);
      const write = { name, before, after: withLoginCheck(after, fields), connection, sent: fields.alternate_username };
      const withUsers = await withAlternate(database, write, skips, context);
      const stored = before
        ? await withChangedType(database, name, before, withUsers, context)
        : await created(database, name, withUsers, skips, context);
      // Scheduled rotations have no response that could warn.
      if (!before && (!stored.skippedImportRotation || connection?.verifies))
        await warnOfUnsavedUsers(database, dbName, context, stored);
      staticRoles.put(view, name, stored);
      await tell(database, view, before ? 'static-role-update' : 'static-role-create', 'static-roles', name);
      await staticRotation.at(database.mount, view, name, stored.nextChangeMs);
      warnOfStatements(context.warn, connection, describe(stored), credential);
    },
  },
  delete: {
    summary: 'Delete a static role; the user keeps its current password',
    removes: (_: Database, { name }) => ({ secrets: [`static-roles/${name}`] }),
    response: returns.empty,
    handler: async (database: Database, { name }, { view, warn }): Promise<undefined> => {
      warnOfKeptPasswords(await staticRoles.get(view, name), warn);
      staticRoles.delete(view, name);
      await tell(database, view, 'static-role-delete', 'static-roles', name);
      await staticRotation.cancel(database.mount, view, name);
    },
  },
});

/** Takes over the first user of a new role. An error says that the second user's password is already replaced. */
function created(
  database: Database,
  name: string,
  role: StaticRole,
  skips: boolean,
  context: RequestContext,
): Promise<StaticRole> {
  const create = (): Promise<StaticRole> => takeOver(database, name, role, skips, context);
  if (!role.alternation || skips) return create();
  return withErrorPrefix(`username (the password of "${role.alternation.idle.username}" was already replaced)`, create);
}

/** A new role: from now on nobody else knows the password. */
async function takeOver(
  database: Database,
  name: string,
  role: StaticRole,
  skips: boolean,
  context: RequestContext,
): Promise<StaticRole> {
  const connection = await connectionForRole(context.view, role.dbName, name);
  const isOwn = connection.details.self_managed ?? false;
  if (isOwn && role.password === '')
    throw badRequest('password is required: the connection is self_managed, so the user rotates its own password');
  if (skips) return { ...role, skippedImportRotation: true };
  return context.outside(takingOver, async (begin, signal) => {
    const password = await newSecret(database, connection, role);
    const { dbName, username, rotationStatements, password: former } = role;
    await discardBeforeTakeOver(database, connection, role, signal, async () => {
      if (isOwn) await begin({ dbName, username, rotationStatements, former, next: password });
      await setPassword(database, connection, role, password, signal);
    });
    const changedMs = database.mount.clock.nowMs();
    // The statements may have retained the former password.
    const failure = await revocationFailure({ users: staticPasswords, engine: database, name, signal }, role, password);
    rejectValidFormer(failure, isOwn ? 'It gets its former password back' : undefined);
    const secret = isPrivateKey(password) ? { privateKey: password } : { password };
    return { ...role, ...secret, changedMs, nextChangeMs: nextRotationMs(role.rotation, changedMs) };
  });
}

/** No later rotation would end a credential of the former type, so a change of the type is a rotation of both. */
async function withChangedType(
  database: Database,
  name: string,
  before: StaticRole,
  after: StaticRole,
  context: RequestContext,
): Promise<StaticRole> {
  const hasCredential = Boolean(before.password || before.privateKey || before.nextPassword);
  if (before.credential.type === after.credential.type || !hasCredential) return after;
  if (before.dbName !== after.dbName) throw badRequest('change credential_type and db_name in separate requests');
  const blank = { ...after, password: '', privateKey: undefined, nextPassword: undefined };
  // The new credential comes first, so that a mistake in its statements changes nothing.
  const rotated = await takeOver(database, name, blank, false, context);
  const connection = await connectionForRole(context.view, before.dbName, name);
  await context.outside(takingOver, async (_begin, signal) => {
    try {
      await setPassword(database, connection, before, await newSecret(database, connection, before), signal);
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      throw invalidField(
        'credential_type',
        `the former credential could not be replaced: ${error.message}. ` +
          'Try again, or remove it in the database, delete the role and create it again',
      );
    }
  });
  return { ...rotated, addressChangesAtRotation: after.addressChanges };
}
