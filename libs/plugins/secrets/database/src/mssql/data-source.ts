import { isDeepStrictEqual } from 'node:util';
import { LATEST_MS, verifiesByDefault } from '../driver/database-driver.ts';
import type { ConnectionSettings } from '../driver/database-driver.ts';
import { hostAndPortOf, invalidUrl, withCredentials } from '../driver/url-credentials.ts';
import { parametersOf } from './connection-string.ts';

/** Where a connection string leads. */
export interface DataSource {
  readonly host: string;
  /** Undefined where the SQL Server Browser is asked for the port of `instance`. */
  readonly port: number | undefined;
  readonly instance: string;
  readonly user: string;
  /** Secret. */
  readonly password: string;
  readonly database: string;
  readonly appName: string;
  readonly workstationId: string;
  /** `strict` is TDS 8. */
  readonly tls: (typeof TLS_MODES)[number];
  /** Whether a parameter, `tls_ca` or `tls_skip_verify` chooses the mode. */
  readonly statesTlsMode: boolean;
  readonly serverName: string;
  readonly needsTls13: boolean;
  readonly connectTimeoutMs: number;
  readonly warnings: readonly string[];
}

const PORT = 1433;
/** From weakest to strongest. */
const TLS_MODES = ['off', 'unverified', 'verified', 'strict'] as const;
const YES = ['true', 't', '1', 'yes'];
const NO = ['false', 'f', '0', 'no'];

const OWN_LOGIN = 'use a username and a password';
/** They would read files of the node, use its identity, or ask for a protection that is not available. */
const REJECTED: readonly (readonly [RegExp, string])[] = [
  [/^(server)?certificate=/, 'send the CA certificate in tls_ca'],
  [/^(fedauth|krb5[\w-]*|clientcertpath|tokenfilepath|change password)=/, OWN_LOGIN],
  [/^authenticator=(?!ntlm$)/, OWN_LOGIN],
  [/^(integrated security|trusted_connection)=(true|yes|sspi)$/, OWN_LOGIN],
  [/^(pipe=|protocol=(?!tcp$))/, 'only TCP is available'],
  [/^epa enabled=(true|t|1)$/, 'channel binding is not available'],
  [/^applicationintent=readonly$/, 'users cannot be managed on a read-only replica'],
];

type Take = (key: string) => string;

/** Name and password go where their placeholders are after the text was read. @throws DatabaseFailure `settings` */
export function dataSource(settings: ConnectionSettings): DataSource {
  const parameters = parametersOf(settings.connectionUrl);
  for (const [key, value] of parameters) {
    if (key !== 'password' && value.includes('{{password}}'))
      throw invalidUrl('{{password}} may be used only as the password');
    const [, remedy] = REJECTED.find(([pattern]) => pattern.test(`${key}=${value.toLowerCase()}`)) ?? [];
    if (remedy !== undefined && value !== '') throw invalidUrl(`${key} is not supported: ${remedy}`);
  }
  const take: Take = (key) => {
    const value = parameters.get(key) ?? '';
    parameters.delete(key);
    return value;
  };
  // What is left of their values is what happens anyway.
  for (const key of ['protocol', 'authenticator', 'applicationintent']) take(key);
  const timeouts = ['connection timeout', 'dial timeout'].map((key) => secondsOf(key, take(key)) * 1000 || LATEST_MS);
  const user = withCredentials(take('user id'), settings);
  const place = placeOf(take);
  return {
    ...place,
    ...tlsOf(take, settings, place.host),
    user,
    password: withCredentials(take('password'), settings),
    database: take('database'),
    appName: take('app name') || 'Coffer',
    workstationId: take('workstation id'),
    connectTimeoutMs: Math.min(LATEST_MS, ...timeouts),
    warnings: [...parameters.keys()].map((key) => `connection_url: ${key} has no effect`),
  };
}

function secondsOf(key: string, value: string): number {
  if (!/^\d{0,9}$/.test(value)) throw invalidUrl(`${key}: expected seconds`);
  return Number(value);
}

/** `server` is `[tcp:]HOST[\INSTANCE][,PORT]`. */
function placeOf(take: Take): Pick<DataSource, 'host' | 'port' | 'instance'> {
  const [, name = '', instance = '', digits = ''] =
    /^(?:tcp:)?([^\\,]*)(?:\\([\w$#]*))?(?:, *(\d*))?$/.exec(take('server')) ?? [];
  const port = take('port') || digits;
  const host = ['.', '(local)'].includes(name) ? 'localhost' : /^[^[].*:.*:|^::/.test(name) ? `[${name}]` : name;
  const address = hostAndPortOf(`${host}:${port || String(PORT)}`, PORT);
  if (!address) throw invalidUrl('expected the server as HOST, with a port or an instance name');
  return { host: address.host, port: port === '' && instance !== '' ? undefined : address.port, instance };
}

function tlsOf(
  take: Take,
  settings: ConnectionSettings,
  host: string,
): Pick<DataSource, 'tls' | 'statesTlsMode' | 'serverName' | 'needsTls13'> {
  const [encrypt = '', trust = ''] = ['encrypt', 'trustservercertificate'].map((key) => take(key).toLowerCase());
  if (!['', 'disable', 'strict', 'mandatory', 'optional', ...YES, ...NO].includes(encrypt))
    throw invalidUrl('encrypt: expected true, false, strict or disable');
  if (!['', ...YES, ...NO].includes(trust)) throw invalidUrl('trustservercertificate: expected true or false');
  const min = take('tlsmin');
  if (!/^(1\.[0-3])?$/.test(min)) throw invalidUrl('tlsmin: expected 1.0, 1.1, 1.2 or 1.3');
  const needsTls13 = min === '1.3' || (settings.needsTls13 ?? false);
  if (needsTls13 && encrypt !== 'strict') throw invalidUrl('TLS 1.3 needs encrypt=strict');
  const serverName = take('hostnameincertificate') || settings.tlsServerName;
  if (encrypt === 'disable' && settings.tlsCa !== '') throw invalidUrl('encrypt=disable cannot be used with tls_ca');
  if (encrypt === 'disable' || encrypt === 'strict')
    return { tls: encrypt === 'strict' ? 'strict' : 'off', statesTlsMode: true, serverName, needsTls13 };
  const isSkipped = YES.includes(trust) || settings.skipsTlsVerification;
  const statesTlsMode = isSkipped || trust !== '' || encrypt !== '' || settings.tlsCa !== '';
  const isVerified = statesTlsMode ? !isSkipped : verifiesByDefault(settings, host);
  return { tls: isVerified ? 'verified' : 'unverified', statesTlsMode, serverName, needsTls13 };
}

/** Whether a password that was meant for one server could get to somebody else by the new settings. */
export function leadsElsewhere(before: ConnectionSettings, after: ConnectionSettings): boolean {
  const next = dataSource(after);
  // It may be the connection string of another driver.
  if (!/^\s*sqlserver:|=/.test(before.connectionUrl)) return true;
  const former = dataSource(before);
  const place = ({ host, port, instance, user }: DataSource) => [host, port, instance, user];
  const isVerified = former.tls === 'verified' || former.tls === 'strict';
  return (
    !isDeepStrictEqual(place(former), place(next)) ||
    TLS_MODES.indexOf(next.tls) < TLS_MODES.indexOf(former.tls) ||
    (isVerified && (before.tlsCa !== after.tlsCa || former.serverName !== next.serverName))
  );
}
