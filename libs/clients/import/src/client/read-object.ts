/*
 * The export, `import verify` and `operator upgrade check` all read a running cluster through this file, so they agree
 * on when an object is absent. A failure must never pass for that: it would hide an object from their results.
 */
import { ApiError } from '@coffer/api-client';
import type { ApiClient, ApiRequest } from '@coffer/api-client';
import { jsonObjectIn } from '@coffer/kernel';
import { hasDotSegment } from '../source/dot-segments.ts';

export type ObjectRead =
  /** `response` is the whole body, with its envelope if it has one. */
  | { readonly kind: 'found'; readonly response: Readonly<Record<string, unknown>> }
  /** An empty list has no errors, and a route that does not exist has some. */
  | { readonly kind: 'absent'; readonly errors: readonly string[] }
  /** The error may quote a secret. */
  | { readonly kind: 'failed'; readonly error: ApiError }
  | { readonly kind: 'not-json' }
  /** Nothing was sent, since the client would resolve the name and read another path. */
  | { readonly kind: 'unsafe-name' };

export const UNSAFE_NAME = 'its name has an empty, "." or ".." segment';

/** Only the server can say so: a proxy's error says nothing about an object. */
function meansAbsent(error: ApiError, absentStatuses: readonly number[]): boolean {
  if (!error.isFromServer) return false;
  if (error.status === 404 || absentStatuses.includes(error.status)) return true;
  return error.has('not-configured', 'invalid-accessor', 'invalid-lease');
}

/**
 * Sends a request that reads, lists or looks up an object.
 *
 * @param absentStatuses those by which this route says that it has no object, besides 204 and 404
 * @throws ConnectionError
 */
export async function readObject(
  client: ApiClient,
  request: ApiRequest,
  absentStatuses: readonly number[] = [],
): Promise<ObjectRead> {
  if (hasDotSegment(request.path) || request.path.includes('//')) return { kind: 'unsafe-name' };
  try {
    const { status, body } = await client.transfer(request);
    if (status === 204) return { kind: 'absent', errors: [] };
    const response = jsonObjectIn(body.toString('utf8'));
    return response ? { kind: 'found', response } : { kind: 'not-json' };
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return meansAbsent(error, absentStatuses) ? { kind: 'absent', errors: error.errors } : { kind: 'failed', error };
  }
}
