import { RequestError } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';

/** Bytes of a body without a good token, and of one for a path that asks for none and sets no `bodyBytesMax`. */
export const UNAUTHENTICATED_BODY_BYTES_MAX = 64 * 1024;

/**
 * For requests that no policy has allowed: any token would do to send megabytes there. The handlers of such paths are
 * made for what unauthenticated clients may send.
 *
 * @throws RequestError `too-large`
 */
export function limitUnauthenticatedBody({ rawBody }: Request, bytesMax = UNAUTHENTICATED_BODY_BYTES_MAX): void {
  if ((rawBody?.length ?? 0) > bytesMax) throw tooLargeForUnauthenticatedPath(bytesMax);
}

export function tooLargeForUnauthenticatedPath(bytesMax: number): RequestError {
  return new RequestError(
    'too-large',
    `http: request body too large: at most ${String(bytesMax)} bytes are accepted on unauthenticated paths`,
  );
}
