/**
 * Rejects the stanzas that would send a password or token to another host in plaintext, although they do not say so.
 * An upgraded node is no exception: with database storage, it could learn that it is one only by logging in.
 */
import { ConfigError } from '@coffer/config';
import type { ConfigPlace, ConsulAccess, HaStorageConfig, StorageConfig } from '@coffer/config';
import { needsVerifiedTls, parseUrl } from '@coffer/kernel';
import { consulConnection } from './consul-settings.ts';
import { connectionUrlOf, parametersOf } from './remote-settings.ts';

type Environment = Readonly<Record<string, string | undefined>>;

interface Stanzas {
  readonly storage: StorageConfig;
  readonly haStorage?: HaStorageConfig | undefined;
  readonly registration?: ConsulAccess | undefined;
}

/** Each of these parameters of a PostgreSQL URL turns TLS on or off. */
const TLS_PARAMETERS =
  /^(?:(?:sslmode|ssl|sslrootcert)=.+|channel_binding=require|sslnegotiation=direct|requiressl=1)$/i;

const POSTGRESQL_REMEDY =
  'connection_url has no sslmode, so it would reach another host in plaintext: add sslmode=verify-full, with ' +
  'sslrootcert for a private CA, or sslmode=disable';
const CONSUL_REMEDY =
  'Consul has no scheme, so the token would go to another host in plaintext: set scheme = "https", or scheme = "http"';

const errorAt = ({ file, position }: ConfigPlace, message: string): ConfigError =>
  new ConfigError(file, position, message);

/** @throws ConfigError */
export function requireStatedTls({ storage, haStorage, registration }: Stanzas, env: Environment): void {
  for (const stanza of [storage, haStorage]) {
    if (stanza?.kind === 'postgresql' && lacksSslmode(connectionUrlOf(stanza, env), env))
      throw errorAt(stanza.at, POSTGRESQL_REMEDY);
    if (stanza?.kind === 'consul' && lacksScheme(stanza, env)) throw errorAt(stanza.at, CONSUL_REMEDY);
  }
  if (registration && lacksScheme(registration, env)) throw errorAt(registration.at, CONSUL_REMEDY);
}

/** Whether the URL leads to another host, and neither it nor the environment states a TLS mode. */
export function lacksSslmode(connectionUrl: string, env: Environment): boolean {
  const parameters = parametersOf(connectionUrl);
  const sendsCertificate = Boolean(parameters.get('sslcert')) && parameters.get('sslcertmode') !== 'disable';
  const hasParameter = [...parameters].some(([name, value]) => TLS_PARAMETERS.test(`${name}=${value}`));
  if (hasParameter || sendsCertificate || env['PGSSLMODE']) return false;
  return needsVerifiedTls(postgresqlHostOf(connectionUrl, env));
}

/** The host as the `pg` library finds it: the parameter goes before the address, and that before the environment. */
function postgresqlHostOf(connectionUrl: string, env: Environment): string {
  if (/^(\/|socket:)/.test(connectionUrl)) return '/';
  const [, authority = ''] = /^\w+:\/\/([^/?]*)/.exec(connectionUrl) ?? [];
  const hostAndPort = authority.slice(authority.lastIndexOf('@') + 1);
  const ofAddress = hostAndPort.replace(/:\d*$/, '').replace(/^%2f/i, '/');
  return parametersOf(connectionUrl).getAll('host').at(-1) || ofAddress || env['PGHOST'] || 'localhost';
}

function lacksScheme(config: ConsulAccess, env: Environment): boolean {
  const address = config.address ?? env['CONSUL_HTTP_ADDR'] ?? '';
  if (config.scheme !== undefined || env['CONSUL_HTTP_SSL'] || address.includes('://')) return false;
  const { url, token } = consulConnection(config, env);
  return token !== undefined && needsVerifiedTls(parseUrl(url)?.hostname ?? '');
}
