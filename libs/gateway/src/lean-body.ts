import { SMALL_BYTES } from './body-budget.ts';

/**
 * A body in the form in which it waits for its client. A socket keeps a text that is not ASCII beside its bytes, and
 * one wide letter makes all others take two bytes: three times what is counted. So a long one becomes bytes first.
 */
export function leanBody<Other>(body: string | Other): string | Uint8Array | Other {
  if (typeof body !== 'string' || body.length * 2 <= SMALL_BYTES) return body;
  return Buffer.byteLength(body) === body.length ? body : Buffer.from(body);
}
