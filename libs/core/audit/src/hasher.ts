import { hash } from 'node:crypto';
import type { TokenEntry } from '@coffer/core-api';
import { KeyedHash } from '@coffer/kernel';

/** Of longer texts the SHA-256 is hashed in their place: that is the same for all devices. In characters or bytes. */
const PLAIN_LENGTH_MAX = 65_536;

/** What takes long to find for one entry, found once for all devices. */
export class Digests {
  readonly #known = new Map<string | Uint8Array, string>();
  readonly #json = new Map<object, string>();

  /** JSON of a value that is hashed as a whole. */
  json(value: object): string {
    const known = this.#json.get(value) ?? JSON.stringify(value);
    this.#json.set(value, known);
    return known;
  }

  /** SHA-256 of a long text. */
  of(text: string | Uint8Array): string {
    const known = this.#known.get(text);
    if (known !== undefined) return known;
    const digest = `sha256:${hash('sha256', text, 'hex')}`;
    this.#known.set(text, digest);
    return digest;
  }
}

/** What a token and its accessor look like in a device's lines. */
export interface TokenHashes {
  readonly token: string;
  readonly accessor: string;
}

/** HMAC-SHA-256 under a device's salt: lines can be searched for a known text, but show none. */
export class Hasher {
  readonly #salted: KeyedHash;
  /**
   * By the entry of the token, so that no token's text is kept; an entry goes when its token does, or the node is
   * sealed.
   */
  readonly #tokens = new WeakMap<TokenEntry, TokenHashes>();

  constructor(salt: Uint8Array) {
    this.#salted = new KeyedHash(salt);
  }

  /** `hmac-sha256:<hex>`, whatever the device's options. */
  hash(text: string | Uint8Array, digests = new Digests()): string {
    const hashed = text.length > PLAIN_LENGTH_MAX ? digests.of(text) : text;
    return `hmac-sha256:${this.#salted.hex(hashed)}`;
  }

  /** Of a token that was looked up by its text. */
  ofToken(text: string, entry: TokenEntry): TokenHashes {
    const known = this.#tokens.get(entry);
    if (known) return known;
    const hashes = { token: this.hash(text), accessor: this.hash(entry.accessor) };
    this.#tokens.set(entry, hashes);
    return hashes;
  }
}
