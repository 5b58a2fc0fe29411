import { parseDurationSeconds } from '@coffer/kernel';
import type { Rotation } from '@coffer/schedule';
import { badRequest, collection } from '@coffer/sdk';
import type { ReadableView, RequestError } from '@coffer/sdk';
import { DRIVERS } from './drivers.ts';
import type { DriverType } from './drivers.ts';
import { DatabaseFailure } from './driver/database-driver.ts';
import type { ConnectionSettings } from './driver/database-driver.ts';
import { bundledTls } from './influxdb/pem-bundle.ts';
import type { PemFields } from './influxdb/pem-bundle.ts';

/** What a client said of the way to the database, by the names of its fields. */
export interface ConnectionDetails extends PemFields {
  readonly connection_url?: string;
  readonly host?: string;
  readonly port?: number;
  readonly tls?: boolean;
  readonly insecure_tls?: boolean;
  readonly ca_cert?: string;
  readonly tls_min_version?: string;
  readonly connect_timeout?: string;
  readonly username?: string;
  readonly password?: string;
  readonly max_open_connections?: number;
  readonly max_idle_connections?: number;
  readonly max_connection_lifetime?: string;
  readonly tls_ca?: string;
  readonly tls_certificate?: string;
  readonly private_key?: string;
  readonly tls_certificate_key?: string;
  readonly tls_server_name?: string;
  readonly tls_skip_verify?: boolean;
  readonly username_template?: string;
  readonly password_authentication?: string;
  readonly auth_type?: string;
  readonly disable_escaping?: boolean;
  readonly self_managed?: boolean;
  readonly write_concern?: string;
  readonly contained_db?: boolean;
}

/** A database that roles refer to by its name. */
export interface Connection {
  readonly pluginName: string;
  /** Of a connection that an external plugin serves: `details` is then whatever that plugin stores. */
  readonly external?: { readonly version: string };
  readonly verifies: boolean;
  /** Names, or patterns with `*` at either end. */
  readonly allowedRoles: readonly string[];
  readonly rotationStatements: readonly string[];
  readonly passwordPolicy: string;
  readonly skipImportRotation: boolean;
  /** Whether sessions end with their user. If it is missing, they do, but an hour late after a plain expiry. */
  readonly terminatesSessions?: boolean | undefined;
  /**
   * Whether other hosts need verified TLS if `details` states no mode. Stored and imported connections that lack
   * it keep the unverified default of Vault's driver.
   */
  readonly verifiesTlsByDefault?: boolean;
  /**
   * Instead of `verifiesTlsByDefault`: the server's `database_hosts_without_tls` at the last write, which covered all
   * hosts in `details`. It is stored, so that all nodes connect alike, and leases can be revoked after it has changed.
   */
  readonly hostsWithoutTls?: readonly string[];
  readonly details: ConnectionDetails;
  /** Is being set, or was when a node died: either password may be right. */
  readonly nextPassword?: string | undefined;
  /** Former passwords that a restart of Redis may bring back, newest first. Secret. */
  readonly restartPasswords?: readonly string[] | undefined;
  /** Of the password in `details`. */
  readonly rotation?: Rotation;
  readonly rotationIsDisabled: boolean;
  /** Only in the hidden copy that leases use: when the connection was deleted or replaced. */
  readonly retiredMs?: number;
}

export const connections = collection<Connection>('config/');

const OPEN_MAX = 4;

export const TLS_VERSIONS = ['tls10', 'tls11', 'tls12', 'tls13'];

export const missingConnection = (name: string): RequestError =>
  badRequest(`failed to find entry for connection with name: "${name}"`);

/** @throws RequestError where there is none */
export async function connectionNamed(view: ReadableView, name: string): Promise<Connection> {
  const connection = await connections.get(view, name);
  if (!connection) throw missingConnection(name);
  return connection;
}

/** The connection of a role. @throws RequestError where there is none, or it does not allow the role */
export async function connectionForRole(view: ReadableView, name: string, role: string): Promise<Connection> {
  const connection = await connectionNamed(view, name);
  if (!allowsRole(connection, role))
    throw badRequest(`"${role}" is not an allowed role: add it to allowed_roles of the connection "${name}"`);
  return connection;
}

export const allowsRole = ({ allowedRoles }: Connection, role: string): boolean =>
  allowedRoles.some((pattern) => matches(pattern, role));

function matches(pattern: string, role: string): boolean {
  const text = pattern.replace(/^\*|\*$/g, '');
  if (pattern === text) return role === text;
  if (pattern === `*${text}*` || pattern === '*') return role.includes(text);
  return pattern.startsWith('*') ? role.endsWith(text) : role.startsWith(text);
}

/** @throws RequestError for a kind that is not known */
export function driverTypeOf({ pluginName }: Pick<Connection, 'pluginName'>): DriverType {
  const found = DRIVERS.find((type) => type.pluginName === pluginName);
  if (found) return found;
  const known = DRIVERS.map((type) => type.pluginName).join(', ');
  throw badRequest(`error creating database object: plugin_name: expected ${known}, got "${pluginName}"`);
}

/** @throws RequestError for values that cannot be used */
export function settingsOf(connection: Connection): ConnectionSettings {
  const { details, nextPassword, verifiesTlsByDefault, hostsWithoutTls } = connection;
  const { username = '', password = '' } = details;
  const connectionUrl = driverTypeOf(connection).urlOf({ ...details, verifiesTlsByDefault });
  if (/\{\{(username|password)\}\}/.test(`${username} ${password}`))
    throw badRequest('error creating database object: username and password cannot contain the template variables');
  if (details.tls_min_version && !TLS_VERSIONS.includes(details.tls_min_version))
    throw badRequest('error creating database object: tls_min_version: expected tls10, tls11, tls12 or tls13');
  const openMax = details.max_open_connections || OPEN_MAX;
  if (openMax < 0) throw badRequest('error creating database object: max_open_connections: expected 1 or more');
  return {
    connectionUrl,
    username,
    password,
    nextPassword,
    restartPasswords: connection.restartPasswords,
    disableEscaping: details.disable_escaping ?? false,
    maxOpenConnections: openMax,
    maxIdleConnections: Math.max(0, Math.min(details.max_idle_connections || openMax, openMax)),
    maxConnectionLifetimeSeconds: secondsIn(details, 'max_connection_lifetime'),
    tlsCa: details.tls_ca || (details.ca_cert ?? ''),
    // One text may hold both.
    tlsCertificate: details.tls_certificate || (details.tls_certificate_key ?? ''),
    privateKey: details.private_key || (details.tls_certificate_key ?? ''),
    ...bundledTls(details),
    tlsServerName: details.tls_server_name ?? '',
    skipsTlsVerification: details.tls_skip_verify || (details.insecure_tls ?? false),
    verifiesTlsByDefault,
    hostsWithoutTls,
    timeoutSeconds: secondsIn(details, 'connect_timeout'),
    needsTls13: details.tls_min_version === 'tls13',
    writeConcern: details.write_concern ?? '',
    isContained: details.contained_db ?? false,
    passwordAuthentication: details.password_authentication ?? '',
  };
}

/** 0 where it is left out. @throws RequestError */
function secondsIn(details: ConnectionDetails, field: 'max_connection_lifetime' | 'connect_timeout'): number {
  const seconds = parseDurationSeconds(details[field] ?? '');
  if (seconds === undefined)
    throw badRequest(`error creating database object: ${field}: expected a duration such as 30s`);
  return seconds;
}

/** Those of `username` and `password` that are set, and that the driver does not log in with. @throws RequestError */
export function unusedCredentialsOf(connection: Connection): readonly string[] {
  const credentialsOf = connection.external ? undefined : driverTypeOf(connection).credentialsOf;
  if (!credentialsOf) return [];
  const settings = settingsOf(connection);
  try {
    const { user, password } = credentialsOf(settings);
    const isUsed = (name: 'username' | 'password', used: string): boolean =>
      [used, ''].includes(settings[name]) ||
      (settings.connectionUrl.includes(`{{${name}}}`) && used.includes(settings[name]));
    return [...(isUsed('username', user) ? [] : ['username']), ...(isUsed('password', password) ? [] : ['password'])];
  } catch (error) {
    if (error instanceof DatabaseFailure) throw badRequest(`error creating database object: ${error.message}`);
    throw error;
  }
}

/** For root rotation. @throws RequestError where the connection has no user of its own, or no password */
export function rootUserOf(connection: Connection): {
  readonly username: string;
  readonly password: string;
} {
  const { details } = connection;
  const { username = '', password = '' } = details;
  for (const [field, value] of Object.entries({ username, password }))
    if (value === '') throw badRequest(`unable to rotate root credentials: no ${field} in configuration`);
  if (details.connection_url !== undefined && !details.connection_url.includes('{{password}}'))
    throw badRequest('unable to rotate root credentials: connection_url has no {{password}} template');
  const [unused] = unusedCredentialsOf(connection);
  if (unused) throw badRequest(`unable to rotate root credentials: connection_url does not log in with {{${unused}}}`);
  return { username, password };
}
