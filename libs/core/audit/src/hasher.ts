import { createHash, hash } from 'node:crypto';
import { KeyedHash, byteSlices, forEachSharing, jsonChunks, ownTurn, textSlices } from '@coffer/kernel';

/** Of longer texts the SHA-256 is hashed in their place: that is the same for all devices. In characters or bytes. */
export const PLAIN_LENGTH_MAX = 65_536;

/** What takes long to find for one entry, found once for all devices. */
export class Digests {
  /** Few entries need them. */
  #known: Map<string | Uint8Array, string> | undefined;
  #json: Map<object, string> | undefined;

  /** Computes what `of` or `json` returns for a large value, yielding to the event loop. */
  async prepare(value: string | object): Promise<void> {
    const sha256 = createHash('sha256');
    if (typeof value === 'string' || value instanceof Uint8Array) {
      // Slicing a concatenated string first copies all of it.
      await ownTurn(value.length);
      const slices = typeof value === 'string' ? textSlices(value) : byteSlices(value);
      await forEachSharing<string | Uint8Array>(slices, (slice) => sha256.update(slice));
      (this.#known ??= new Map()).set(value, `sha256:${sha256.digest('hex')}`);
      return;
    }
    let start = '';
    await forEachSharing(jsonChunks(value), (chunk) => {
      sha256.update(chunk);
      if (start.length <= PLAIN_LENGTH_MAX) start += chunk;
    });
    (this.#json ??= new Map()).set(value, start.length > PLAIN_LENGTH_MAX ? `sha256:${sha256.digest('hex')}` : start);
  }

  /** JSON of a value that is hashed as a whole, or the digest of long JSON: both have the same HMAC. */
  json(value: object): string {
    this.#json ??= new Map();
    const known = this.#json.get(value) ?? JSON.stringify(value);
    this.#json.set(value, known);
    return known;
  }

  /** SHA-256 of a long text. */
  of(text: string | Uint8Array): string {
    this.#known ??= new Map();
    const known = this.#known.get(text);
    if (known !== undefined) return known;
    const digest = `sha256:${hash('sha256', text, 'hex')}`;
    this.#known.set(text, digest);
    return digest;
  }
}

/** HMAC-SHA-256 under a device's salt: lines can be searched for a known text, but show none. */
export class Hasher {
  readonly #salted: KeyedHash;

  constructor(salt: Uint8Array) {
    this.#salted = new KeyedHash(salt);
  }

  /** `hmac-sha256:<hex>`, whatever the device's options. */
  hash(text: string | Uint8Array, digests = new Digests()): string {
    const hashed = text.length > PLAIN_LENGTH_MAX ? digests.of(text) : text;
    return `hmac-sha256:${this.#salted.hex(hashed)}`;
  }
}
