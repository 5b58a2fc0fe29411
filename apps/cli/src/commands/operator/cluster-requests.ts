import type { ApiClient } from '@coffer/api-client';
import { UNSAFE_NAME, readObject } from '@coffer/import';
import { messageOf } from '@coffer/kernel';
import type { ReadCluster } from '@coffer/server/upgrade-check';

type Response = Awaited<ReturnType<ReadCluster>>;

async function send(client: ApiClient, method: 'GET' | 'LIST', path: string): Promise<Response> {
  const read = await readObject(client, { method, path });
  switch (read.kind) {
    case 'found':
      return { status: 200, data: read.response.data as Response['data'] };
    case 'absent':
      return { status: 404, errors: read.errors };
    case 'failed': {
      const { status, errors, isFromServer } = read.error;
      return isFromServer ? { status, errors } : { errors: [`status ${String(status)}, from a proxy or a redirect`] };
    }
    case 'not-json':
      return { errors: ['the response is not JSON'] };
    case 'unsafe-name':
      return { errors: [UNSAFE_NAME] };
  }
}

/** The requests of `operator upgrade check`. One that fails is reported as unknown, and the check goes on. */
export function clusterRequests(client: ApiClient): ReadCluster {
  return (method, path) => send(client, method, path).catch((error: unknown) => ({ errors: [messageOf(error)] }));
}
