import { setTimeout as delay } from 'node:timers/promises';
import { ApiError, ConnectionError } from '@coffer/api-client';
import type { ApiClient } from '@coffer/api-client';
import { CommandError } from '../command-error.ts';

const POLL_MS = 250;
const POLLS_MAX = 20;

/**
 * The default policy lets a token renew a lease, but not revoke it. Such a token renews it for one second, and waits
 * until the server has revoked it.
 *
 * @returns why the lease may still be valid; undefined if it is gone
 */
export async function revokeLease(client: Pick<ApiClient, 'send'>, id: string): Promise<string | undefined> {
  const errorOf = async (path: string, body: object, expectedStatus: number): Promise<ApiError | undefined> => {
    try {
      const response = await client.send({ method: 'PUT', path: `sys/leases/${path}`, body });
      if (response?.wrap_info) throw new CommandError(`sys/leases/${path} needs approval`);
      return undefined;
    } catch (error) {
      if (error instanceof ApiError && error.status === expectedStatus) return error;
      throw error;
    }
  };
  const lease = { lease_id: id };
  try {
    if (!(await errorOf(`revoke/${id}`, {}, 403)) || !(await errorOf('revoke', lease, 403))) return undefined;
    const renewal = await errorOf('renew', { ...lease, increment: 1 }, 400);
    for (let polls = 0; polls < POLLS_MAX; polls++) {
      const gone = await errorOf('lookup', lease, 400);
      if (gone) return gone.body?.data?.revocation_unconfirmed ? 'the server could not confirm it' : undefined;
      if (renewal)
        return `${renewal.errors.join('; ')}; and the token lacks "update" on sys/leases/revoke/${id.replace(/[^/]*$/, '*')}`;
      await delay(POLL_MS);
    }
    return 'the server still has the lease';
  } catch (error) {
    if (error instanceof ApiError || error instanceof ConnectionError || error instanceof CommandError)
      return error.message;
    throw error;
  }
}
