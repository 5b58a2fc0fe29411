import { optional } from './read-listener.ts';
import type { BlockReader } from './reader.ts';
import type { DatabaseTlsFiles } from './server-config.ts';

/** `tls_ca_file`, `tls_cert_file`, `tls_key_file` of a database. @throws ConfigError for half a pair */
export function readDatabaseTls(reader: BlockReader): DatabaseTlsFiles {
  const certFile = reader.text('tls_cert_file');
  const keyFile = reader.text('tls_key_file');
  if ((certFile === undefined) !== (keyFile === undefined))
    throw reader.error(
      reader.position(certFile === undefined ? 'tls_key_file' : 'tls_cert_file'),
      'tls_cert_file and tls_key_file: expected both, or neither',
    );
  return {
    ...optional('tlsCaFile', reader.text('tls_ca_file')),
    ...optional('tlsCertFile', certFile),
    ...optional('tlsKeyFile', keyFile),
  };
}
