import type { ApiClient } from '@coffer/api-client';
import type { Data } from './objects.ts';
import { Reader, Unreadable } from './reader.ts';

/** An object that could not be read has no status. */
interface SourceResponse {
  readonly status?: 200 | 404;
  readonly data?: Data;
  readonly errors: readonly string[];
}

/**
 * Lets another check read the source as the comparison does: it waits for a leader, follows no redirect, and repeats no
 * text of the server. The returned function throws SourceError if the source cannot be reached.
 */
export function sourceRequests(client: ApiClient): (method: 'GET' | 'LIST', path: string) => Promise<SourceResponse> {
  const reader = new Reader(client, 'the source');
  return async (method, path) => {
    try {
      const data = method === 'GET' ? await reader.read(path) : await reader.listing(path);
      return data ? { status: 200, data, errors: [] } : { status: 404, errors: [] };
    } catch (error) {
      if (error instanceof Unreadable) return { errors: [error.message] };
      throw error;
    }
  };
}
