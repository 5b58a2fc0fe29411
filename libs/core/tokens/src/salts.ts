import { idIn, namespaceIdOf } from '@coffer/core-records';
import { BoundedCache, byKeyLength, KeyedHash } from '@coffer/kernel';
import { innerToken } from './inner-token.ts';

const CACHED_IDS_MAX = 50_000;
/** Ids of longer tokens are made anew each time, so that they do not fill the memory. */
const CACHED_LENGTH_MAX = 4096;
/** No token is longer: batch tokens hold policies and metadata, but a request header holds no more than this. */
export const TOKEN_LENGTH_MAX = 32_768;

/**
 * Salted ids: HMAC-SHA-256 in hex (RFC 2104) under keys of the cluster, with the namespace that the token or accessor
 * tells. Those of tokens in use are remembered.
 */
export class Salts {
  readonly #tokens: KeyedHash;
  readonly #accessors: KeyedHash;
  readonly #ids = new BoundedCache<string, string>(CACHED_IDS_MAX, byKeyLength(512));

  constructor(tokenKey: Uint8Array, accessorKey: Uint8Array) {
    this.#tokens = new KeyedHash(tokenKey);
    this.#accessors = new KeyedHash(accessorKey);
  }

  ofToken(token: string): string {
    const known = this.#ids.get(token);
    if (known !== undefined) return known;
    const inner = innerToken(token);
    return idIn(namespaceIdOf(inner), this.#tokens.hex(inner));
  }

  /** Only of tokens that exist: guesses do not push them out. */
  remember(token: string, saltedId: string): void {
    if (token.length <= CACHED_LENGTH_MAX) this.#ids.set(token, saltedId);
  }

  ofAccessor(accessor: string): string {
    return idIn(namespaceIdOf(accessor), this.#accessors.hex(accessor));
  }
}
