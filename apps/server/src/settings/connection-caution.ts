import { assertNever, isLocalHost, parseUrl } from '@coffer/kernel';
import { readConnectionUrl } from '@coffer/storage-remote';
import { parametersOf } from './remote-settings.ts';
import type { DatabaseSettings, RemoteSettings } from './remote-settings.ts';
import { lacksSslmode } from './unstated-tls.ts';

const UNVERIFIED: ReadonlySet<string> = new Set(['no-verify', 'prefer', 'require']);

/**
 * What an operator should know of how the databases of a node are reached, each once.
 *
 * @throws StorageError for a URL that cannot be used
 */
export function connectionCautions(
  { data, lock }: RemoteSettings,
  env: Readonly<Record<string, string | undefined>>,
): readonly string[] {
  return [...new Set([data, lock ?? data])].flatMap((database) => [
    ...[connectionCaution(database, env) ?? []].flat(),
    ...(database.kind === 'postgresql' ? readConnectionUrl(database.settings.connectionUrl).warnings : []),
  ]);
}

/** The same of one database; names no host, user or password. */
export function connectionCaution(
  database: DatabaseSettings,
  env: Readonly<Record<string, string | undefined>>,
): string | undefined {
  switch (database.kind) {
    case 'postgresql':
      return cautionOfPostgresql(database.settings.connectionUrl, env);
    case 'etcd':
      return cautionOfHttp('etcd', database.settings.addresses);
    case 'consul':
      return (
        cautionOfHttp('Consul', [database.settings.url]) ??
        (database.settings.tls?.().rejectUnauthorized === false
          ? "Consul's certificate is not verified (tls_skip_verify): an attacker can impersonate it"
          : undefined)
      );
    case 'dynamodb':
      return cautionOfHttp('DynamoDB', [database.settings.endpoint ?? 'https:']);
    case 'kubernetes':
      // The API server has TLS, and its authority is checked.
      return undefined;
    default:
      return assertNever(database, 'storage');
  }
}

function cautionOfHttp(name: string, addresses: readonly string[]): string | undefined {
  const plain = addresses.some(
    (address) => address.startsWith('http:') && !isLocalHost(parseUrl(address)?.hostname ?? ''),
  );
  return plain
    ? `the connection to ${name} has no TLS: an attacker can read passwords and modify stored data`
    : undefined;
}

function cautionOfPostgresql(
  connectionUrl: string,
  env: Readonly<Record<string, string | undefined>>,
): string | undefined {
  // `requireStatedTls` rejects it.
  if (lacksSslmode(connectionUrl, env)) return undefined;
  const parameters = parametersOf(readConnectionUrl(connectionUrl).connectionString);
  const host = parameters.get('host') ?? parseUrl(connectionUrl)?.hostname ?? '';
  if (host === '' || decodeURIComponent(host).startsWith('/') || isLocalHost(host)) return undefined;
  const mode =
    parameters.getAll('sslmode').at(-1) ?? (parameters.has('ssl') ? 'verify-full' : (env['PGSSLMODE'] ?? 'disable'));
  if (mode === 'disable')
    return 'the connection to PostgreSQL has no TLS: an attacker can modify stored data (use sslmode=verify-full)';
  const verified = mode !== 'no-verify' && !(parameters.get('uselibpqcompat') === 'true' && UNVERIFIED.has(mode));
  return verified
    ? undefined
    : `PostgreSQL's certificate is not verified (sslmode=${mode}): an attacker can impersonate it`;
}
