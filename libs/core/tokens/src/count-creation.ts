import { ttlBucket } from '@coffer/metrics';
import type { Meter, Router, TokenEntry } from '@coffer/core-api';

/** Counts a new token by what made it. Those that wrap an answer are not counted, as in Vault. */
export function countCreation(meter: Meter | undefined, router: () => Router, token: TokenEntry): void {
  const { path, namespace, ttlSeconds, type } = token;
  if (!meter || !path.startsWith('auth/')) return;
  const mount = router().mount(namespace, path)?.entry;
  meter.count('token.creation', {
    namespace: namespace.path || 'root',
    auth_method: mount?.type ?? 'token',
    mount_point: `auth/${mount?.path ?? 'token/'}`,
    creation_ttl: ttlBucket(ttlSeconds),
    token_type: type,
  });
}

const BATCH_KEY = { path: 'sys/rotate/batch-token-key', mount_accessor: '' };

/** Counts a batch token towards the limit of its key's nonces. */
export function countBatchEncryption(meter: Meter | undefined, keyCreatedMs: number): void {
  meter?.count('encryption_key.encryptions', BATCH_KEY);
  meter?.set('encryption_key.creation_time_epoch', Math.floor(keyCreatedMs / 1000), BATCH_KEY);
}
