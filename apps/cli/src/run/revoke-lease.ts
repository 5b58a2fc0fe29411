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
  const succeeds = async (path: string, body: object, expectedStatus: number): Promise<boolean> => {
    try {
      const response = await client.send({ method: 'PUT', path: `sys/leases/${path}`, body });
      if (response?.wrap_info) throw new CommandError(`sys/leases/${path} needs approval`);
      return true;
    } catch (error) {
      if (error instanceof ApiError && error.status === expectedStatus) return false;
      throw error;
    }
  };
  const lease = { lease_id: id };
  try {
    if ((await succeeds(`revoke/${id}`, {}, 403)) || (await succeeds('revoke', lease, 403))) return undefined;
    const isShortened = await succeeds('renew', { ...lease, increment: 1 }, 400);
    for (let polls = 0; await succeeds('lookup', lease, 400); polls++) {
      if (!isShortened) return `the token needs "update" on sys/leases/revoke/${id.replace(/[^/]*$/, '*')}`;
      if (polls === POLLS_MAX) return 'the server still has the lease';
      await delay(POLL_MS);
    }
    return undefined;
  } catch (error) {
    if (error instanceof ApiError || error instanceof ConnectionError || error instanceof CommandError)
      return error.message;
    throw error;
  }
}
