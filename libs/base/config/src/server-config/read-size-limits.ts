import { optional } from './optional.ts';
import type { BlockReader } from './reader.ts';
import type { ServerConfig } from './server-config.ts';

const RANGE = { min: 1024, max: Number.MAX_SAFE_INTEGER };

/** @param before what earlier files have set. @throws ConfigError */
export function readSizeLimits(
  reader: BlockReader,
  before: ServerConfig['sizeLimits'],
): Pick<ServerConfig, 'sizeLimits'> {
  const sizeLimits = {
    ...before,
    ...optional('cubbyholeBytes', reader.int('max_cubbyhole_size', RANGE)),
    ...optional('wrappedBytes', reader.int('max_wrapped_size', RANGE)),
    ...optional('idempotencyBytes', reader.int('max_idempotency_size', RANGE)),
    ...optional('metadataBytes', reader.int('max_metadata_size', RANGE)),
    ...optional('mountMetadataBytes', reader.int('max_mount_metadata_size', RANGE)),
  };
  return Object.keys(sizeLimits).length > 0 ? { sizeLimits } : {};
}
