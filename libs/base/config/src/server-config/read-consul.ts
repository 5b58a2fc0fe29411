import { readConsulAccess } from './read-consul-access.ts';
import { optional } from './read-listener.ts';
import { readService } from './read-registration.ts';
import type { BlockReader } from './reader.ts';
import type { ConsulAccess, ConsulConfig } from './server-config.ts';

/** What Consul keeps as it is, in a path of HTTP as well. */
const PATH = /^[\w-][\w.-]*(?:\/[\w-][\w.-]*)*$/;

/** `storage "consul" { … }`. @throws ConfigError */
export function readConsul(reader: BlockReader, at: ConsulAccess['at']): ConsulConfig {
  const path = (reader.text('path') ?? 'coffer/').replace(/^\/|\/$/g, '');
  if (!PATH.test(path))
    throw reader.error(
      reader.position('path'),
      'path: expected a key prefix, such as "coffer/": letters, digits, "_", "-", "." and "/"',
    );
  // All reads are of the newest state, whichever of the two it says.
  reader.word('consistency_mode', ['default', 'strong'] as const);
  const access = readConsulAccess(reader, at);
  const registration = readService(reader, access);
  return { kind: 'consul', ...access, path: `${path}/`, haEnabled: true, ...optional('registration', registration) };
}
