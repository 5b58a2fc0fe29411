import { isUrl } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import { verifiesByDefault } from './database-driver.ts';
import type { ConnectionSettings } from './database-driver.ts';

/** What a client says of the way to Redis or InfluxDB, in place of a `connection_url`. */
export interface HostPlace {
  readonly host?: string;
  readonly port?: number;
  readonly tls?: boolean;
  readonly verifiesTlsByDefault?: boolean | undefined;
}

const wrong = (text: string) => badRequest(`error creating database object: ${text}`);

/** `SCHEME://HOST:PORT`; with TLS the scheme ends with an `s`. @throws RequestError */
export function hostUrl(scheme: 'redis' | 'http', place: HostPlace): string {
  const { host = '', port = 0 } = place;
  const tls = place.tls ?? verifiesByDefault(place, host);
  if (host === '') throw wrong('host cannot be empty');
  if (port < 1 || port > 65_535) throw wrong('port: expected 1 to 65535');
  const url = `${scheme}${tls ? 's' : ''}://${host.includes(':') ? `[${host}]` : host}:${String(port)}`;
  if (!/^[\w.:-]+$/.test(host) || !isUrl(url)) throw wrong('host: expected a name or an address');
  return url;
}

/** Whether a password that was meant for one server could get to somebody else by the new settings. */
export function leadsElsewhere(before: ConnectionSettings, after: ConnectionSettings): boolean {
  const { connectionUrl, username, tlsCa, skipsTlsVerification } = before;
  return (
    connectionUrl !== after.connectionUrl ||
    username !== after.username ||
    (/^(redis|http)s:/.test(connectionUrl) &&
      !skipsTlsVerification &&
      (after.skipsTlsVerification || tlsCa !== after.tlsCa))
  );
}
