import { isDeepStrictEqual } from 'node:util';
import { RetiredCredentials, describeRotation, nextRotationMs, rootRotationOf } from '@coffer/schedule';
import {
  badRequest,
  credentialGuard,
  definePath,
  field,
  invalidField,
  listPath,
  parameterFault,
  protectionError,
  returns,
  unknownParameters,
  unknownProtections,
} from '@coffer/sdk';
import type { DataOf, FieldValues, JsonObject, LoggedRequest, RequestContext, ResponseWith } from '@coffer/sdk';
import { claimConnectionAccounts } from './account-uses.ts';
import { connectionRemoval } from './connection-removal.ts';
import { TLS_VERSIONS, connections, driverTypeOf, rootUserOf, settingsOf, unusedCredentialsOf } from './connection.ts';
import type { Connection, ConnectionDetails } from './connection.ts';
import type { Database } from './database.ts';
import { DELAY_SECONDS, terminateDelayed } from './delayed-sessions.ts';
import { DRIVERS } from './drivers.ts';
import { keepSecretsHere, refuseOtherKind, shownConfig } from './external/external-connection.ts';
import { keepConnection, sharePassword } from './former-connections.ts';
import { refuseLongTexts } from './long-texts.ts';
import { withRestartPasswords } from './redis/restart-passwords.ts';
import { reportedRights } from './remaining-sessions.ts';
import { activeRotation, rootRotation } from './root-rotation.ts';
import { canTerminate } from './sessions.ts';
import { statementsField } from './statements-field.ts';
import { keepPasswordHere, keepRolePasswordsHere, keepUrlPasswordHere } from './stored-password.ts';
import { tell } from './tell.ts';
import { TLS_RULE, tlsRequirement, withTlsDefault } from './tls-default.ts';
import { warnOfStatements } from './unused-statements.ts';
import { newUserName } from './user-name.ts';
import { connectionResponse } from './responses.ts';
import { withValidPassword } from './retired-password.ts';
import { serverOf } from './user-server.ts';

export const connectionsPath = listPath('config', connections, 'Lists the connections.', 'The connections');

/** They are stored and shown under these names. */
const detailFields = {
  connection_url: field.string('Connection string of the database; {{username}} and {{password}} are substituted.', {
    spelling: 'url',
  }),
  host: field.string('Host name or IP address, instead of connection_url. Redis and InfluxDB only.', {
    spelling: 'host',
  }),
  port: field.int('Port of the server. Redis and InfluxDB only.'),
  tls: field.bool('Connect with TLS. Default: true for another host. Redis and InfluxDB only.'),
  insecure_tls: field.bool('Skip verification of the server certificate. Redis and InfluxDB only.'),
  ca_cert: field.string('CA certificate in PEM format to verify the server. Redis and InfluxDB only.'),
  pem_bundle: field.string(
    'Instead of ca_cert: a CA certificate, or a client certificate with its key and CA, in PEM format.',
    {
      secret: true,
    },
  ),
  pem_json: field.string('pem_bundle as JSON: certificate, private_key, and issuing_ca or ca_chain.', { secret: true }),
  tls_min_version: field.string('Minimum TLS version; never below 1.2. InfluxDB and SQL Server only.', {
    allowedValues: TLS_VERSIONS,
  }),
  connect_timeout: field.string('Timeout of InfluxDB requests and MongoDB connections; at most 20s.', {
    spelling: 'duration',
    asWritten: true,
  }),
  username: field.string('Database user that Coffer connects as to manage other users.'),
  password: field.string('Password of that user.', { secret: true }),
  max_open_connections: field.int('Maximum number of open connections. Default: 4.'),
  max_idle_connections: field.int(
    'Maximum number of idle connections; negative for none. Default: max_open_connections.',
  ),
  max_connection_lifetime: field.string('Maximum time a connection is reused. Default: no limit.', {
    spelling: 'duration',
    asWritten: true,
  }),
  tls_ca: field.string('CA certificate in PEM format to verify the database server.'),
  tls_certificate: field.string('Client certificate in PEM format.'),
  private_key: field.string('Private key of the client certificate in PEM format.', { secret: true }),
  tls_certificate_key: field.string('Client certificate and private key in one PEM bundle.', {
    secret: true,
  }),
  tls_server_name: field.string(
    'Name to verify in the server certificate, if not the host name. MySQL, MongoDB and SQL Server only.',
    { spelling: 'host' },
  ),
  tls_skip_verify: field.bool('Skip verification of the server certificate. MySQL, MongoDB and SQL Server only.'),
  username_template: field.string('Template for generated usernames.'),
  password_authentication: field.string('Whether passwords are sent to the database in plaintext or hashed.', {
    allowedValues: ['password', 'scram-sha-256'],
    secret: false,
  }),
  auth_type: field.string('Authentication type; gcp_iam is not supported.'),
  disable_escaping: field.bool('Do not escape the username and password in connection_url.'),
  self_managed: field.bool('Use no root user: the users of static roles rotate their own passwords.'),
  write_concern: field.string('Write concern as JSON: w or wmode, wtimeout and j. Default: majority. MongoDB only.', {
    spelling: 'statements',
    asWritten: true,
  }),
  contained_db: field.bool('Manage users of a contained database instead of logins. SQL Server only.'),
};

export const connectionFields = {
  name: field.name('Name of the connection.', { word: true }),
  plugin_name: field.string('Name of the database plugin.', {
    allowedValues: DRIVERS.map(({ pluginName }) => pluginName),
  }),
  plugin_version: field.string('Version of an external plugin.'),
  verify_connection: field.bool('Test the connection before storing it. Default: true.'),
  allowed_roles: field.commaStrings('Roles allowed to use this connection; * is a glob at either end. Default: none.'),
  root_rotation_statements: statementsField(
    'Statements that rotate the root password; {{username}} and {{password}} are substituted.',
  ),
  password_policy: field.string('Password policy for generated passwords.', { secret: false }),
  skip_static_role_import_rotation: field.bool('Do not rotate the password when a static role is created.'),
  terminate_sessions: field.bool('Terminate sessions when their lease ends. PostgreSQL and MySQL only. Default: true.'),
  rotation_period: field.duration('Interval of automatic root password rotation.'),
  rotation_schedule: field.string('Cron schedule (UTC) of root password rotation, instead of rotation_period.'),
  rotation_window: field.duration('How long after a scheduled time the rotation may still run.'),
  rotation_policy: field.string('Name of the policy for retries of a rotation.', {
    rejected: 'rotation policies are not available',
  }),
  service_account_json: field.string('Google Cloud credentials for auth_type=gcp_iam. External plugins only.', {
    secret: true,
  }),
  use_private_ip: field.bool('Connects to the private address of a Cloud SQL instance. External plugins only.'),
  use_psc: field.bool('Connects to Cloud SQL by Private Service Connect. External plugins only.'),
  disable_automated_rotation: field.bool('Suspends automatic root password rotation.'),
  ...detailFields,
};

type Fields = FieldValues<typeof connectionFields>;

function shownDetails(connection: Connection): JsonObject {
  const { connection_url: url, connect_timeout: timeout = '' } = connection.details;
  const details = Object.entries(connection.details).filter(
    ([name]) => !detailFields[name as keyof ConnectionDetails].secret,
  );
  return {
    ...Object.fromEntries(details),
    // Terraform sends whole seconds, and crashes unless it reads a number.
    ...(/^\d{1,9}$/.test(timeout) ? { connect_timeout: Number(timeout) } : {}),
    ...(url === undefined ? {} : { connection_url: driverTypeOf(connection).withoutPassword(url) }),
  };
}

function describeTermination(connection: Connection): {
  terminate_sessions?: boolean;
  terminate_sessions_delay?: number;
} {
  if (connection.terminatesSessions !== undefined) return { terminate_sessions: connection.terminatesSessions };
  return canTerminate(connection) ? { terminate_sessions: true, terminate_sessions_delay: DELAY_SECONDS } : {};
}

function describe(connection: Connection): DataOf<typeof connectionResponse> {
  return {
    plugin_name: connection.pluginName,
    plugin_version: connection.external?.version ?? '',
    verify_connection: connection.verifies,
    allowed_roles: connection.allowedRoles,
    root_credentials_rotate_statements: connection.rotationStatements,
    password_policy: connection.passwordPolicy,
    skip_static_role_import_rotation: connection.skipImportRotation,
    ...describeTermination(connection),
    rotation_period: 0,
    rotation_schedule: '',
    rotation_window: 0,
    rotation_policy: '',
    ...(connection.rotation ? describeRotation(connection.rotation) : {}),
    disable_automated_rotation: connection.rotationIsDisabled,
    connection_details: connection.external ? shownConfig(connection) : shownDetails(connection),
  };
}

/** The former details, with the fields that were sent in place of their own. */
function detailsOf(fields: Fields, before: ConnectionDetails): ConnectionDetails {
  if (fields.auth_type && fields.auth_type !== 'usernamepassword')
    throw invalidField(
      'auth_type',
      `${JSON.stringify(fields.auth_type)} is not supported: use a password or a client certificate`,
    );
  const sent = Object.keys(detailFields).flatMap((name) => {
    const value = fields[name as keyof ConnectionDetails];
    return value === undefined ? [] : [[name, value]];
  });
  return { ...before, ...(Object.fromEntries(sent) as ConnectionDetails) };
}

/** These are the plugin's to read, although no built-in driver does. */
const PASSED_ON = ['service_account_json', 'use_private_ip', 'use_psc'];

/** An external plugin gets all fields but the engine's own, as they were sent. Those that both read are typed. */
function externalDetailsOf(fields: Fields, sent: JsonObject, before: ConnectionDetails): ConnectionDetails {
  const isOwn = (name: string): boolean =>
    Object.hasOwn(connectionFields, name) && !Object.hasOwn(detailFields, name) && !PASSED_ON.includes(name);
  const { username, password, connection_url, self_managed } = fields;
  const typed = Object.entries({ username, password, connection_url, self_managed });
  return {
    ...before,
    ...Object.fromEntries(Object.entries(sent).filter(([name]) => !isOwn(name))),
    ...Object.fromEntries(typed.filter(([, value]) => value !== undefined)),
  };
}

/** A connection keeps its plugin unless the request names another one, or another version. @throws RequestError */
async function externalOf(database: Database, fields: Fields, before?: Connection): Promise<Connection['external']> {
  const { plugin_name: name = before?.pluginName ?? '', plugin_version: wanted = '' } = fields;
  // Its own version may have been deregistered, and then cannot be selected again.
  const keepsVersion = wanted === '' || wanted === before?.external?.version;
  if (name === before?.pluginName && keepsVersion) return before.external;
  const version = await database.mount.system.databasePlugins?.select(name, wanted);
  refuseOtherKind(before, version !== undefined);
  return version === undefined ? undefined : { version };
}

function connectionOf(
  fields: Fields,
  sent: JsonObject,
  before?: Connection,
  external?: Connection['external'],
): Connection {
  const pluginName = fields.plugin_name ?? before?.pluginName ?? '';
  if (pluginName === '') throw badRequest('empty plugin name: plugin_name is required');
  if (!external && fields.plugin_version && !/\+(.*\.)?builtin(\.|$)/.test(fields.plugin_version))
    throw invalidField('plugin_version', `only the built-in version exists, got "${fields.plugin_version}"`);
  const former = before?.details ?? {};
  const details = external ? externalDetailsOf(fields, sent, former) : detailsOf(fields, former);
  // New credentials end a rotation that hung.
  const isTold =
    fields.password !== undefined ||
    details.username !== before?.details.username ||
    fields.connection_url?.includes('{{password}}') === false;
  const rotation = rootRotationOf(fields, before?.rotation);
  if (details.self_managed && (details.username || details.password))
    throw badRequest('self_managed cannot be combined with username and password', 'self_managed');
  const rotationIsDisabled = fields.disable_automated_rotation ?? before?.rotationIsDisabled ?? false;
  const connection = {
    pluginName,
    ...(external && { external }),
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
  if (activeRotation(connection)) rootUserOf(connection);
  return connection;
}

function warningsOf(connection: Connection): readonly string[] {
  const type = driverTypeOf(connection);
  const url = connection.details.connection_url ?? '';
  const unused = [
    ...Object.entries(connection.details)
      .filter(([name, value]) => Boolean(value) && type.unusedFields.includes(name))
      .map(([name]) => `${name} has no effect with ${type.pluginName}`),
    ...unusedCredentialsOf(connection).map(
      (name) => `${name} has no effect: connection_url does not log in with {{${name}}}`,
    ),
    ...(type.warningsOf?.(settingsOf(connection)) ?? []),
  ];
  if (type.unusedFields.includes('connection_url') || type.withoutPassword(url) === url) return unused;
  return [
    'Password found in connection_url, use a templated url to enable root rotation and prevent read access to password information.',
    'Without username and password the root credentials cannot be rotated.',
    ...unused,
  ];
}

const remedyOfTls: Readonly<Partial<Record<keyof ConnectionDetails, string>>> = {
  tls_min_version: 'remove it, and require TLS 1.3 on the database server',
  tls_server_name: 'connect by the name that the certificate has',
};

/** Whether a field that the driver does not read asks for nothing more than the connection has. */
function holdsAnyway({ details }: Connection, name: string, value: unknown): boolean {
  const parameters = (details.connection_url ?? '').split(/[?&;\s]/);
  // No driver accepts less than TLS 1.2.
  if (name === 'tls_min_version') return value !== 'tls13';
  if (name !== 'tls' && name !== 'sslmode') return false;
  return value === 'disable' || parameters.includes(`${name}=${String(value)}`);
}

/** Before the driver connects, which would send the password without the protection. @throws RequestError */
function rejectIgnoredProtections(connection: Connection, fields: Fields, sent: JsonObject): void {
  const { unusedFields, pluginName, tlsRemedy } = driverTypeOf(connection);
  const remedyOf = (name: string): string | undefined => {
    if (/tls|ssl/i.test(name)) return tlsRemedy;
    return /^((default|max)_)?ttl$/.test(name) ? "set default_ttl and max_ttl in the mount's roles/NAME" : undefined;
  };
  const unused = (['tls', 'tls_min_version', 'tls_server_name'] as const).filter(
    (name) => Boolean(fields[name]) && unusedFields.includes(name) && !holdsAnyway(connection, name, fields[name]),
  );
  const unknown = unknownProtections('request body', sent, connectionFields, remedyOf);
  const faults = [
    ...unknown.filter(({ field: name }) => !holdsAnyway(connection, name, sent[name])),
    ...unused.map((name) =>
      parameterFault(name, `${name} is not supported by ${pluginName}`, remedyOfTls[name] ?? tlsRemedy),
    ),
  ];
  if (faults.length > 0) throw protectionError(faults);
}

/** Warnings of what was sent for a built-in driver, and only an external plugin could read. */
function unusedByDrivers(fields: Fields, sent: JsonObject): readonly string[] {
  const unused = PASSED_ON.filter((name) => Boolean(fields[name as keyof Fields]));
  return [
    ...unknownParameters(sent, connectionFields),
    ...unused.map((name) => `"${name}" has no effect: the Cloud SQL connector is not available`),
  ];
}

/** With `isOffline` it does not connect, whatever verify_connection says. @throws RequestError */
export async function writeConnection(
  database: Database,
  fields: Fields,
  context: RequestContext,
  { isOffline = false } = {},
): Promise<ResponseWith | undefined> {
  const { name } = fields;
  const { view, nowMs } = context;
  refuseLongTexts(fields);
  const before = await connections.get(view, name);
  const { data, signal } = context.request;
  const external = await externalOf(database, fields, before);
  const written = connectionOf(fields, data, before, external);
  if (!external && !isOffline) rejectIgnoredProtections(written, fields, data);
  const hostsWithoutTls = database.mount.system.hostsWithoutTls?.() ?? [];
  const wanted = withTlsDefault({ before, after: written, isImported: isOffline, hostsWithoutTls, warn: context.warn });
  if (before && !before.external) keepUrlPasswordHere(before, wanted, fields.connection_url);
  const guard = await credentialGuard(context);
  if (before && external) keepSecretsHere(before, wanted, data, guard);
  const withPassword =
    before && !external && fields.password === undefined
      ? keepPasswordHere(before, wanted, guard)
      : await withValidPassword(database, context, { name, sent: fields.password, before, after: wanted });
  const untried = withRestartPasswords(before, withPassword);
  if (wanted.details.password && !untried.details.password)
    context.warn('the stored password was discarded: the connection has a new address or user, and does not use it');
  await keepRolePasswordsHere(view, name, before, untried, guard);
  if (!external) newUserName(untried, { DisplayName: '', RoleName: '' }, database.mount);
  const tried = isOffline ? { ...untried, verifies: false } : untried;
  // A plugin may connect whatever it is told.
  const { details } = isOffline && external ? untried : await database.tryOut(tried, signal);
  // An imported connection, like a stored one, already has clients, whose pools may rely on the delay.
  const isNew = !before && !isOffline && canTerminate(untried);
  const terminatesSessions = fields.terminate_sessions ?? (isNew || before?.terminatesSessions);
  const connection = { ...untried, details, terminatesSessions };
  if (fields.terminate_sessions && !canTerminate(connection))
    context.warn(`terminate_sessions has no effect with ${connection.pluginName}`);
  if (!isOffline) await claimConnectionAccounts(context, name, before, connection);
  await keepConnection(database, context, name, before, connection);
  if (tried.verifies) await sharePassword(database, view, connection);
  if (before && serverOf(before) !== serverOf(connection)) await terminateDelayed(database, name, signal, context.warn);
  if (before && before.details.username !== details.username) reportedRights.delete(view, name);
  // An imported password stays unrecorded, like a rotated one.
  if (isOffline) database.fallbacks.clear(view, name);
  else await database.fallbacks.record(context, { before, after: connection, isVerified: connection.verifies }, name);
  connections.put(view, name, connection);
  await tell(database, view, 'config-write', 'config', name);
  const rotation = activeRotation(connection);
  if (connection.rotation && !connection.rotationIsDisabled && !rotation)
    context.warn('automatic rotation has no effect without username and password: there is no credential to rotate');
  if (!rotation) await rootRotation.cancel(database.mount, view, name);
  // The same one goes on: whoever writes a connection each hour would put it off for ever.
  else if (!isDeepStrictEqual(rotation, activeRotation(before)))
    await rootRotation.at(database.mount, view, name, nextRotationMs(rotation, nowMs));
  warnOfStatements(context.warn, connection, fields);
  const warnings = external ? [] : [...unusedByDrivers(fields, data), ...warningsOf(connection)];
  return warnings.length > 0 ? { warnings } : undefined;
}

/** The fields that decide whether a connection needs TLS. */
const DECIDES_TLS = /^(plugin_name|connection_url|host|ca_cert|pem_\w+)$|tls/;

/** The checks of `writeConnection` that Vault lacks. See `OperationDeclaration.checkLogged`. */
async function checkLoggedConnection(fields: Fields, request: LoggedRequest): Promise<string | undefined> {
  const { data, hidden, view, system } = request;
  const before = view && (await connections.get(view, fields.name));
  if (before?.external) return undefined;
  const missing = [...hidden].filter((name) => DECIDES_TLS.test(name));
  const undecided = missing.length > 0 ? `${TLS_RULE}: the log hides ${missing.join(', ')}` : undefined;
  const pluginName = fields.plugin_name ?? before?.pluginName;
  if (pluginName === undefined) {
    // An external plugin would take these parameters.
    const faults = unknownProtections('with a built-in plugin', data, connectionFields);
    return [...faults.map(({ message }) => message), undecided ?? 'Coffer does not have the connection'].join('; ');
  }
  if (!DRIVERS.some((driver) => driver.pluginName === pluginName)) return 'register the plugin: it is not built in';
  // The URL needs a login, whose text decides nothing.
  const login = ['username', 'password'].filter((name) => hidden.has(name)).map((name) => [name, name] as const);
  const after = connectionOf({ ...fields, ...Object.fromEntries(login) }, data, before);
  rejectIgnoredProtections(after, fields, data);
  if (undecided !== undefined) return undecided;
  const hostsWithoutTls = system.hostsWithoutTls?.() ?? [];
  return tlsRequirement(withTlsDefault({ before, after, isImported: false, hostsWithoutTls, warn: () => undefined }));
}

export const connectionPath = definePath('config/:name', {
  fields: connectionFields,
  help: { synopsis: 'Manages database connections.' },
  moreFields: true,
  exists: (_: Database, { name }, { view }) => connections.has(view, name),
  read: {
    summary: 'A connection, without its password',
    response: connectionResponse,
    handler: async (_: Database, { name }, { view }) => {
      const connection = await connections.get(view, name);
      return connection && { data: describe(connection) };
    },
  },
  update: {
    summary: 'Create or update a connection',
    response: returns.empty,
    checkLogged: checkLoggedConnection,
    handler: (database: Database, fields, context) => writeConnection(database, fields, context),
  },
  delete: {
    summary: 'Delete a connection; its users remain until their leases end',
    removes: (_: Database, { name }, { view }) => connectionRemoval(view, name),
    response: returns.empty,
    handler: async (database: Database, { name }, context): Promise<undefined> => {
      const { view, warn, request } = context;
      await terminateDelayed(database, name, request.signal, warn);
      reportedRights.delete(view, name);
      await keepConnection(database, context, name, await connections.get(view, name));
      connections.delete(view, name);
      new RetiredCredentials(database.mount, view, name).clear();
      database.fallbacks.clear(view, name);
      await tell(database, view, 'config-delete', 'config', name);
      await rootRotation.cancel(database.mount, view, name);
    },
  },
});
