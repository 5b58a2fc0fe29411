import { readDatabaseTls } from './read-database-tls.ts';
import { TLS_VERSIONS, optional, readMinVersion } from './read-listener.ts';
import type { BlockReader } from './reader.ts';
import type { ConsulAccess } from './server-config.ts';

const ADDRESS = /^(?:https?:\/\/)?[^/\s?#@]+\/?$|^unix:\/\/\/./;

/** How Consul is reached, in whatever block it stands. @throws ConfigError */
export function readConsulAccess(reader: BlockReader, at: ConsulAccess['at']): ConsulAccess {
  const address = reader.text('address');
  if (address !== undefined && address !== '' && !ADDRESS.test(address))
    throw reader.error(reader.position('address'), 'address: expected host and port, such as "127.0.0.1:8500"');
  return {
    at,
    ...optional('address', address === '' ? undefined : address?.replace(/\/$/, '')),
    ...optional('scheme', reader.word('scheme', ['http', 'https'] as const)),
    ...optional('token', reader.text('token') || undefined),
    ...readDatabaseTls(reader),
    tlsMinVersion: TLS_VERSIONS[readMinVersion(reader)],
    tlsSkipVerify: reader.bool('tls_skip_verify') ?? false,
  };
}
