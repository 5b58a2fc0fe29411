import { pollUntil } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { StoredNamespace } from './records.ts';

/** Less than the 60 s that clients wait by default. */
const WAIT_MS_MAX = 50_000;

/**
 * Waits until a namespace whose deletion has begun is gone.
 *
 * @throws RequestError `bad-request` if an attempt has failed, or it takes too long. The deletion goes on
 */
export async function awaitDeletion(
  read: () => Promise<StoredNamespace | undefined>,
  clock: Clock,
  signal: AbortSignal,
): Promise<void> {
  const ending = await pollUntil(
    (found) => found === undefined || found.error !== undefined,
    { clock, limitMs: WAIT_MS_MAX, signal },
    async () => (await read())?.ending,
  );
  // A namespace without `ending` is a new one of the same name.
  if (!ending) return;
  if (ending.error !== undefined)
    throw badRequest(`the namespace no longer serves, but its deletion has failed, and is retried: ${ending.error}`);
  throw badRequest('the namespace no longer serves, but is still being deleted: repeat the request to wait');
}
