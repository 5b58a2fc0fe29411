import { UNAUTHENTICATED_BODY_BYTES_MAX } from '@coffer/core-pipeline';
import { RequestError, badRequest } from '@coffer/sdk';

/*
 * What a request may cost whose token nobody knows, or that has none. A login, a share of a key or a wrapped token is
 * far smaller. The token is looked at only where a request is larger: who has a good one may send what the listener
 * allows, to paths where its policies grant a write.
 */

/** A sealed node knows no tokens, and initialising it may bring a PGP key for each share. */
const BODY_BYTES_MAX_WHILE_SEALED = 1024 * 1024;

/** Members of all objects and items of all lists together, or fields of a form. */
export const UNAUTHENTICATED_MEMBERS_MAX = 1000;

/** Bytes of a body. */
export const unauthenticatedBodyBytesMax = (sealed: boolean): number =>
  sealed ? BODY_BYTES_MAX_WHILE_SEALED : UNAUTHENTICATED_BODY_BYTES_MAX;

export function bodyTooLargeWithoutToken(bytesMax: number): RequestError {
  return new RequestError(
    'too-large',
    `http: request body too large: at most ${String(bytesMax)} bytes are accepted without a valid token`,
  );
}

export function tooManyMembersWithoutToken(): RequestError {
  return badRequest(
    `a request body with more than ${String(UNAUTHENTICATED_MEMBERS_MAX)} members requires a valid token`,
  );
}
