import type { Random } from '@coffer/kernel';

/** Gives out random bytes, each only once. */
export type NonceSource = Pick<Random, 'bytes'>;

/** Bounds the bytes that one draw takes. */
const NONCES_PER_DRAW_MAX = 1024;

/**
 * Returns the source of one request's nonces. It draws them together, because a call of the generator costs as much as
 * encrypting a short text.
 *
 * @param count how many nonces the request will need at most
 */
export function nonceSource(random: NonceSource, count: number): NonceSource {
  let unused: Uint8Array = new Uint8Array();
  return {
    bytes(length) {
      if (unused.length < length) unused = random.bytes(length * Math.min(count, NONCES_PER_DRAW_MAX));
      const nonce = unused.subarray(0, length);
      unused = unused.subarray(length);
      return nonce;
    },
  };
}
