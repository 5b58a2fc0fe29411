import { isDeepStrictEqual } from 'node:util';
import { describeRotation, nextRotationMs, rotationOf } from '@coffer/schedule';
import { badRequest, definePath, field, listPath } from '@coffer/sdk';
import type { FieldValues, Response } from '@coffer/sdk';
import { TLS_VERSIONS, connections, driverTypeOf, rootUserOf, settingsOf } from './connection.ts';
import type { Connection, ConnectionDetails } from './connection.ts';
import type { Database } from './database.ts';
import { DRIVERS } from './drivers.ts';
import { refuseLongTexts } from './long-texts.ts';
import { refuseStaticUser } from './own-user.ts';
import { rootRotation } from './root-rotation.ts';
import { statementsField } from './statements-field.ts';
import { keepPasswordHere, keepRolePasswordsHere } from './stored-password.ts';
import { tell } from './tell.ts';
import { newUserName } from './user-name.ts';

export const connectionsPath = listPath('config', connections, 'Lists the connections.', 'The connections');

/** They are stored and shown under these names. */
const detailFields = {
  connection_url: field.string('Where the database is; {{username}} and {{password}} are replaced.'),
  host: field.string('Name or address of the server, in place of connection_url; Redis and InfluxDB only.'),
  port: field.int('Port of that server.'),
  tls: field.bool('Whether that server is spoken to by TLS.'),
  insecure_tls: field.bool('Whether any certificate of that server will do.'),
  ca_cert: field.string('Certificate of the authority that this server is judged by, as PEM.'),
  pem_bundle: field.string('In place of ca_cert: an authority, or a certificate, its key and its authority, as PEM.', {
    secret: true,
  }),
  pem_json: field.string('The same as JSON: certificate, private_key, and issuing_ca or ca_chain.', { secret: true }),
  tls_min_version: field.string('Oldest TLS that is spoken, though none before 1.2; InfluxDB only.', {
    allowedValues: TLS_VERSIONS,
  }),
  connect_timeout: field.string('How long an answer may take; 20s at most, and if not given. InfluxDB only.', {
    spelling: 'duration',
    asWritten: true,
  }),
  username: field.string('User of this program, who makes the others.'),
  password: field.string('Password of that user.', { secret: true }),
  max_open_connections: field.int('Connections that are open at a time; 4 if not given.'),
  max_idle_connections: field.int(
    'Connections that are kept though nothing uses them; all if not given, none if negative.',
  ),
  max_connection_lifetime: field.string('How long a connection is used; for ever if not given.', {
    spelling: 'duration',
    asWritten: true,
  }),
  tls_ca: field.string('Certificate of the authority that the database is judged by, as PEM.'),
  tls_certificate: field.string('Certificate to show to the database, as PEM.'),
  private_key: field.string('Key of that certificate, as PEM.', { secret: true }),
  tls_certificate_key: field.string('Certificate and key in one text, as PEM, in place of those two.', {
    secret: true,
  }),
  tls_server_name: field.string("Name that the database's certificate must have, if not that of the host; MySQL only."),
  tls_skip_verify: field.bool('Whether any certificate of the database will do; MySQL only.'),
  username_template: field.string('Template for the names of users.'),
  password_authentication: field.string('How the database gets passwords: as they are, or hashed.', {
    allowedValues: ['password', 'scram-sha-256'],
    secret: false,
  }),
  auth_type: field.string('How to log in; gcp_iam is not supported.'),
  disable_escaping: field.bool('Name and password stand in connection_url as they are.'),
  self_managed: field.bool('There is no user of this program: those of static roles change their own passwords.'),
};

const NO_CLOUD_SQL = { noEffect: 'the Cloud SQL connector is not available' };

const connectionFields = {
  name: field.name('Name of the connection.', { word: true }),
  plugin_name: field.string('Kind of the database.', { allowedValues: DRIVERS.map(({ pluginName }) => pluginName) }),
  plugin_version: field.string('Version of the plugin; there is only the one that is built in.'),
  verify_connection: field.bool('Whether the database is asked before this is stored; true if not given.'),
  allowed_roles: field.commaStrings(
    'Names of the roles that may use it, with * at either end for more; none if not given.',
  ),
  root_rotation_statements: statementsField(
    'Statements that change the password of the user; {{username}} and {{password}} are replaced.',
  ),
  password_policy: field.string('Policy for passwords of users.', { secret: false }),
  skip_static_role_import_rotation: field.bool('New static roles keep their passwords until their first time comes.'),
  rotation_period: field.duration('How often the password of the user is changed.'),
  rotation_schedule: field.string('When it is changed, as in cron and in UTC, in place of a period.'),
  rotation_window: field.duration('How long after a time of the schedule it may still be changed; an hour or more.'),
  rotation_policy: field.string('Name of the policy for retries of a rotation.', {
    rejected: 'rotation policies are not available',
  }),
  service_account_json: field.string('Google Cloud credentials for auth_type=gcp_iam.', {
    ...NO_CLOUD_SQL,
    secret: true,
  }),
  use_private_ip: field.bool('Connects to the private address of a Cloud SQL instance.', NO_CLOUD_SQL),
  use_psc: field.bool('Connects to Cloud SQL by Private Service Connect.', NO_CLOUD_SQL),
  disable_automated_rotation: field.bool('Rests the rotation.'),
  ...detailFields,
};

type Fields = FieldValues<typeof connectionFields>;

function describe(connection: Connection): Readonly<Record<string, unknown>> {
  const { connection_url: url, connect_timeout: timeout = '' } = connection.details;
  const details = Object.entries(connection.details).filter(
    ([name]) => !detailFields[name as keyof ConnectionDetails].secret,
  );
  return {
    plugin_name: connection.pluginName,
    plugin_version: '',
    verify_connection: connection.verifies,
    allowed_roles: connection.allowedRoles,
    root_credentials_rotate_statements: connection.rotationStatements,
    password_policy: connection.passwordPolicy,
    skip_static_role_import_rotation: connection.skipImportRotation,
    rotation_period: 0,
    rotation_schedule: '',
    rotation_window: 0,
    rotation_policy: '',
    ...(connection.rotation ? describeRotation(connection.rotation) : {}),
    disable_automated_rotation: connection.rotationIsDisabled,
    connection_details: {
      ...Object.fromEntries(details),
      // Terraform sends whole seconds, and crashes unless it reads a number.
      ...(/^\d{1,9}$/.test(timeout) ? { connect_timeout: Number(timeout) } : {}),
      ...(url === undefined ? {} : { connection_url: driverTypeOf(connection).withoutPassword(url) }),
    },
  };
}

/** The former details, with the fields that were sent in place of their own. */
function detailsOf(fields: Fields, before: ConnectionDetails): ConnectionDetails {
  if (fields.auth_type && fields.auth_type !== 'usernamepassword')
    throw badRequest(
      `auth_type: ${JSON.stringify(fields.auth_type)} is not supported: use a password or a client certificate`,
    );
  const sent = Object.keys(detailFields).flatMap((name) => {
    const value = fields[name as keyof ConnectionDetails];
    return value === undefined ? [] : [[name, value]];
  });
  return { ...before, ...(Object.fromEntries(sent) as ConnectionDetails) };
}

function connectionOf(fields: Fields, before: Connection | undefined): Connection {
  const pluginName = fields.plugin_name ?? before?.pluginName ?? '';
  if (pluginName === '') throw badRequest('empty plugin name: plugin_name is required');
  if (fields.plugin_version && !/\+(.*\.)?builtin(\.|$)/.test(fields.plugin_version))
    throw badRequest(`plugin_version: there is only the one that is built in, not "${fields.plugin_version}"`);
  const details = detailsOf(fields, before?.details ?? {});
  // New credentials end a rotation that hung.
  const isTold =
    fields.password !== undefined ||
    details.username !== before?.details.username ||
    fields.connection_url?.includes('{{password}}') === false;
  const rotation = rotationOf(fields, before?.rotation);
  if (details.self_managed && (details.username || details.password))
    throw badRequest('self_managed goes without username and password');
  const rotationIsDisabled = fields.disable_automated_rotation ?? before?.rotationIsDisabled ?? false;
  if (rotation && !rotationIsDisabled) rootUserOf({ details });
  return {
    pluginName,
    verifies: !details.self_managed && (fields.verify_connection ?? before?.verifies ?? true),
    allowedRoles: fields.allowed_roles ?? before?.allowedRoles ?? [],
    rotationStatements: fields.root_rotation_statements ?? before?.rotationStatements ?? [],
    passwordPolicy: fields.password_policy ?? before?.passwordPolicy ?? '',
    skipImportRotation: fields.skip_static_role_import_rotation ?? before?.skipImportRotation ?? false,
    details,
    nextPassword: isTold ? undefined : before?.nextPassword,
    ...(rotation ? { rotation } : {}),
    rotationIsDisabled,
  };
}

function warningsOf(connection: Connection): readonly string[] {
  const type = driverTypeOf(connection);
  const url = connection.details.connection_url ?? '';
  const unused = [
    ...Object.entries(connection.details)
      .filter(([name, value]) => Boolean(value) && type.unusedFields.includes(name))
      .map(([name]) => `${name} has no effect with ${type.pluginName}`),
    ...(type.warningsOf?.(settingsOf(connection)) ?? []),
  ];
  if (type.withoutPassword(url) === url) return unused;
  return [
    'Password found in connection_url, use a templated url to enable root rotation and prevent read access to password information.',
    'Without username and password the root credentials cannot be rotated.',
    ...unused,
  ];
}

export const connectionPath = definePath('config/:name', {
  fields: connectionFields,
  help: { synopsis: 'Makes, shows, changes and removes connections to databases.' },
  exists: (_: Database, { name }, { view }) => connections.has(view, name),
  read: {
    summary: 'A connection, without its password',
    handler: async (_: Database, { name }, { view }): Promise<Response | undefined> => {
      const connection = await connections.get(view, name);
      return connection && { data: describe(connection) };
    },
  },
  update: {
    summary: 'Make or change a connection',
    handler: async (database: Database, fields, context): Promise<Response | undefined> => {
      const { name } = fields;
      const { view, nowMs } = context;
      refuseLongTexts(fields);
      const before = await connections.get(view, name);
      const wanted = connectionOf(fields, before);
      const connection = before && fields.password === undefined ? keepPasswordHere(before, wanted) : wanted;
      await keepRolePasswordsHere(view, name, before, connection);
      newUserName(connection, { DisplayName: '', RoleName: '' }, database.mount);
      await database.tryOut(connection, context.request.signal);
      await refuseStaticUser(view, name, before, connection);
      connections.put(view, name, connection);
      await tell(database, view, 'config-write', 'config', name);
      const { rotation, rotationIsDisabled } = connection;
      if (!rotation || rotationIsDisabled) await rootRotation.cancel(database.mount, view, name);
      // The same one goes on: whoever writes a connection each hour would put it off for ever.
      else if (before?.rotationIsDisabled || !isDeepStrictEqual(rotation, before?.rotation))
        await rootRotation.at(database.mount, view, name, nextRotationMs(rotation, nowMs));
      const warnings = warningsOf(connection);
      return warnings.length > 0 ? { warnings } : undefined;
    },
  },
  delete: {
    summary: 'Remove a connection; its users stay until there is one of that name again',
    handler: async (database: Database, { name }, { view }): Promise<undefined> => {
      connections.delete(view, name);
      await tell(database, view, 'config-delete', 'config', name);
      await rootRotation.cancel(database.mount, view, name);
    },
  },
});
