import { RequestError } from '@coffer/sdk';
import { StorageError } from '@coffer/storage';

/** Errors of the store pass; of an engine's failure the client is told no more than the engine means it to see. */
export function leasesLeft(path: string, consequence: string, error: unknown): unknown {
  if (error instanceof StorageError) return error;
  const reason = error instanceof RequestError ? `: ${error.message}` : '';
  const text = `failed to revoke leases of "${path}"${reason}; ${consequence}`;
  return new RequestError('bad-request', text, { cause: error });
}
