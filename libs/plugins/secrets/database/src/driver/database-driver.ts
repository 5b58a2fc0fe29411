import { needsVerifiedTls } from '@coffer/kernel';
import type { PluginUser, PluginUserChange } from '@coffer/sdk';
import { isListedHost } from './listed-host.ts';
import type { ServerSessions } from './server-sessions.ts';

/** What a driver needs to know of a connection. As it is stored; each driver reads what it knows. */
export interface ConnectionSettings {
  /** Of the database's kind, with `{{username}}` and `{{password}}`; see `settingsText`. */
  readonly connectionUrl: string;
  readonly username: string;
  /** Secret. */
  readonly password: string;
  /** A second one that may be right while the password is being changed. Secret. */
  readonly nextPassword?: string | undefined;
  /** Redis tries them last. */
  readonly restartPasswords?: readonly string[] | undefined;
  /** Name and password stand in the URL as they are. */
  readonly disableEscaping: boolean;
  readonly maxOpenConnections: number;
  readonly maxIdleConnections: number;
  /** 0: for ever. */
  readonly maxConnectionLifetimeSeconds: number;
  /** PEM. */
  readonly tlsCa: string;
  readonly tlsCertificate: string;
  /** Secret. */
  readonly privateKey: string;
  /** The name that the server's certificate must have, if not that of the host. */
  readonly tlsServerName: string;
  readonly skipsTlsVerification: boolean;
  /** See `Connection.verifiesTlsByDefault`. Drivers ask `verifiesByDefault`. */
  readonly verifiesTlsByDefault?: boolean | undefined;
  /** See `Connection.hostsWithoutTls`. It matters where a server names further hosts, as a replica set does. */
  readonly hostsWithoutTls?: readonly string[] | undefined;
  /** `connect_timeout`; 0: the driver's default. */
  readonly timeoutSeconds?: number;
  /** InfluxDB and SQL Server read it. */
  readonly needsTls13?: boolean;
  /** MongoDB alone reads it. JSON, or base64 of it. */
  readonly writeConcern?: string;
  /** MongoDB alone reads it: the database of the user who logs in, in place of the URL's `authSource`. */
  readonly authSource?: string | undefined;
  /** SQL Server alone reads it: users have passwords of their own, and no logins. */
  readonly isContained?: boolean;
  /** `password`, or how the database is to get hashed ones. */
  readonly passwordAuthentication: string;
  /**
   * Whether no Unix socket is used, whatever user is put into the URL: at one the machine vouches for the node, and a
   * database may let it in without a password.
   */
  readonly refusesSockets?: boolean;
  /** Skips the invalid URL parameters that a stored connection may have. Only for removing users. */
  readonly skipsLegacyParameters?: boolean;
}

/** Whether a connection that states no TLS mode uses verified TLS with this host. */
export function verifiesByDefault(
  {
    verifiesTlsByDefault = false,
    hostsWithoutTls,
  }: Pick<ConnectionSettings, 'verifiesTlsByDefault' | 'hostsWithoutTls'>,
  host: string,
): boolean {
  if (!needsVerifiedTls(host)) return false;
  return hostsWithoutTls ? !isListedHost(host, hostsWithoutTls) : verifiesTlsByDefault;
}

/** @throws DatabaseFailure `settings` where a way that leads to a Unix socket is not to */
export function refuseSocket({ refusesSockets = false }: Pick<ConnectionSettings, 'refusesSockets'>): void {
  if (!refusesSockets) return;
  throw new DatabaseFailure(
    'settings',
    'connection_url: expected a host and a port: Unix sockets are allowed only in the root namespace',
  );
}

export interface NewUser {
  readonly name: string;
  readonly password: string;
  /** What stands for further placeholders. */
  readonly values?: Readonly<Record<string, string>>;
  /** Wall-clock milliseconds. */
  readonly expiresMs: number;
  /** What operators wrote, with `{{name}}` and the like; not empty. */
  readonly statements: readonly string[];
  /** For a database without transactions: they take back what the statements did before one failed. */
  readonly rollbackStatements?: readonly string[];
}

export interface PasswordChange {
  readonly name: string;
  readonly password: string;
  /** Empty: the database's own way. */
  readonly statements: readonly string[];
  /** The user changes its own password, and logs in with this one. */
  readonly ownPassword?: string;
}

export interface ExpiryChange {
  readonly name: string;
  readonly expiresMs: number;
  readonly statements: readonly string[];
}

export interface UserToDelete {
  /** Where the user was created; see `DriverType.databaseOf`. */
  readonly database?: string | undefined;
  readonly name: string;
  readonly statements: readonly string[];
}

/**
 * Connections to one database. Every function either does all or nothing, ends when its signal is aborted, and throws a
 * `DatabaseFailure` that holds no secret.
 */
export interface DatabaseDriver {
  /** Proves that the database lets this program in. */
  verify(signal: AbortSignal): Promise<void>;
  /** Proves that this program may make users, where the database says so without a change. */
  verifyRights?(signal: AbortSignal): Promise<void>;
  /** Identifies the running server at any address. A copy of it has another ID. Undefined if it does not tell. */
  instanceId?(signal: AbortSignal): Promise<string | undefined>;
  /** Whether there is a user, or anything else that has the name for itself. */
  hasUser(name: string, signal: AbortSignal, database?: string): Promise<boolean>;
  /**
   * A user that is not there `LATEST_MS` after the call began does not come any more, whatever became of the answer.
   */
  createUser(user: NewUser, signal: AbortSignal): Promise<void>;
  /** Of external plugins, in the place of `createUser`. @returns the name that the plugin has chosen */
  createNamedUser?(user: PluginUser, signal: AbortSignal): Promise<string>;
  /** Only external plugins have key pairs. */
  changePublicKey?(change: PluginUserChange, signal: AbortSignal): Promise<void>;
  changePassword(change: PasswordChange, signal: AbortSignal): Promise<void>;
  /** Where an account can have several passwords: ends all but the primary one. @returns whether it can */
  discardSecondaryPassword?(change: PasswordChange, signal: AbortSignal): Promise<boolean>;
  changeExpiry(change: ExpiryChange, signal: AbortSignal): Promise<void>;
  /** Tolerates that there is no such user. */
  deleteUser(user: UserToDelete, signal: AbortSignal): Promise<void>;
  /** Of the types with `DriverType.sessionRights`. */
  withSessions?<T>(signal: AbortSignal, work: (sessions: ServerSessions) => Promise<T>): Promise<T>;
  /** Ends each connection as soon as nothing is under way on it. */
  close(): void;
}

/** The longest that a change in a database may take. In milliseconds. */
export const LATEST_MS = 20_000;

/**
 * `settings`: they make no sense. `unreachable`: nobody answered in time, or the database can do nothing for now (it is
 * full, read-only, starting): it may go away by itself, and what was asked may have happened. `not-let-in`: name and
 * password are not those of a user. `refused`: the database said no, and changed nothing.
 */
export type FailureKind = 'settings' | 'unreachable' | 'not-let-in' | 'refused';

/** What went wrong, in the database's own words. Without secrets. */
export class DatabaseFailure extends Error {
  override readonly name = 'DatabaseFailure';
  readonly kind: FailureKind;

  constructor(kind: FailureKind, message: string) {
    super(message);
    this.kind = kind;
  }
}

/** Whether validation has failed, as opposed to the database or the network. */
export const isInvalidSetting = (error: unknown): error is DatabaseFailure =>
  error instanceof DatabaseFailure && error.kind === 'settings';
