/** Before each key: the lengths of the prefix that it shares with the previous key (2) and of its rest (2). */
const REST_AT = 2;
const CHECKSUM_AT = 4;
const HEADER_BYTES = 8;
/** The longest key that those lengths allow. */
export const INDEXED_KEY_BYTES_MAX = 0xffff;
/** Buffers grow and shrink in such steps. */
const STEP_BYTES = 256;

/** Keys are decoded here, each over its predecessor, whose prefix it shares. Its contents do not outlast a call. */
const decodedKey = Buffer.allocUnsafeSlow(INDEXED_KEY_BYTES_MAX);

const uint16 = (bytes: Buffer, at: number): number => (bytes[at] as number) | ((bytes[at + 1] as number) << 8);

/** Copies `source` from `start` to `end`. For the few bytes of a key, a loop is faster than `Buffer.copy`. */
function copyBytes(source: Uint8Array, start: number, end: number, target: Uint8Array, targetStart: number): void {
  for (let at = start; at < end; at++) target[targetStart + at - start] = source[at] as number;
}

/** Where a key is, or belongs. */
interface Position {
  readonly at: number;
  readonly isFound: boolean;
  /** Bytes that the key shares with the entry before this position, and with the entry at it. */
  readonly sharedBefore: number;
  readonly sharedAfter: number;
}

/** A run of sorted keys, each with a checksum. Prefix compression makes a key cost half of a string. */
export class KeyBlock {
  /** See `KeyIndex.freeze`. */
  readonly version: number;
  #bytes: Buffer;
  #length = 0;
  #count = 0;

  constructor(version: number, capacityBytes = STEP_BYTES) {
    this.version = version;
    this.#bytes = Buffer.allocUnsafeSlow(capacityBytes);
  }

  get byteLength(): number {
    return this.#length;
  }

  get count(): number {
    return this.#count;
  }

  copy(version: number): KeyBlock {
    const copy = new KeyBlock(version, this.#bytes.length);
    copy.#length = this.#bytes.copy(copy.#bytes, 0, 0, this.#length);
    copy.#count = this.#count;
    return copy;
  }

  /** Whether a key comes before the first one. The block must not be empty. */
  startsAfter(key: Uint8Array): boolean {
    return this.#isAfter(0, key, this.#common(0, key));
  }

  /** Whether a key comes after the last one. */
  endsBefore(key: Uint8Array): boolean {
    return this.#seek(key).at === this.#length;
  }

  get(key: Uint8Array): number | undefined {
    const { at, isFound } = this.#seek(key);
    return isFound ? this.#checksum(at) : undefined;
  }

  /** @returns the checksum that it replaces */
  set(key: Uint8Array, checksum: number): number | undefined {
    const { at, isFound, sharedBefore, sharedAfter } = this.#seek(key);
    const former = isFound ? this.#checksum(at) : undefined;
    if (!isFound) {
      if (at < this.#length) this.#share(at, sharedAfter, key);
      this.#insert(at, key, sharedBefore);
    }
    this.#bytes.writeUInt32LE(checksum, at + CHECKSUM_AT);
    return former;
  }

  /** Adds a key that comes after all others. @param shared the length of its common prefix with the last one */
  append(key: Uint8Array, shared: number, checksum: number): void {
    const at = this.#length;
    this.#insert(at, key, at === 0 ? 0 : shared);
    this.#bytes.writeUInt32LE(checksum, at + CHECKSUM_AT);
  }

  #insert(at: number, key: Uint8Array, shared: number): void {
    this.#splice(at, 0, HEADER_BYTES + key.length - shared);
    this.#setLengths(at, shared, key.length - shared);
    copyBytes(key, shared, key.length, this.#bytes, at + HEADER_BYTES);
    this.#count++;
  }

  /** @returns the key's checksum, if it was there */
  delete(key: Uint8Array): number | undefined {
    const { at, isFound, sharedBefore } = this.#seek(key);
    if (!isFound) return undefined;
    const former = this.#checksum(at);
    this.#splice(at, this.#next(at) - at, 0);
    if (at < this.#length && this.#shared(at) > sharedBefore) this.#share(at, sharedBefore, key);
    this.#count--;
    this.#shrink();
    return former;
  }

  /** Moves half of the keys into a new block, which follows this one. */
  split(): KeyBlock {
    const kept = this.#count >> 1;
    let at = 0;
    for (let passed = 0; passed < kept; passed++, at = this.#next(at)) this.#decodeKey(at);
    const second = new KeyBlock(this.version, this.#length - at + this.#shared(at));
    second.#length = this.#bytes.copy(second.#bytes, 0, at, this.#length);
    second.#share(0, 0, decodedKey);
    second.#count = this.#count - kept;
    this.#count = kept;
    this.#length = at;
    this.#shrink();
    return second;
  }

  /** Returns the first `limit` keys that are not before `from`. */
  keys(from: Uint8Array, limit: number): string[] {
    const keys: string[] = [];
    let { at } = this.#seek(from);
    if (at < this.#length) copyBytes(from, 0, this.#shared(at), decodedKey, 0);
    for (; at < this.#length && keys.length < limit; at = this.#next(at)) {
      const length = this.#decodeKey(at);
      keys.push(decodedKey.toString('utf8', 0, length));
    }
    return keys;
  }

  /** An entry that shares more with its predecessor than the key does is before the key; with less, it is after. */
  #seek(key: Uint8Array): Position {
    let sharedBefore = 0;
    for (let at = 0; at < this.#length; at = this.#next(at)) {
      const shared = this.#shared(at);
      if (shared > sharedBefore) continue;
      if (shared < sharedBefore) return { at, isFound: false, sharedBefore, sharedAfter: shared };
      const common = this.#common(at, key);
      const isFound = common === key.length && common === shared + this.#rest(at);
      if (isFound || this.#isAfter(at, key, common)) return { at, isFound, sharedBefore, sharedAfter: common };
      sharedBefore = common;
    }
    return { at: this.#length, isFound: false, sharedBefore, sharedAfter: 0 };
  }

  /** The length of the common prefix of an entry and a key that has the entry's shared prefix. */
  #common(at: number, key: Uint8Array): number {
    let length = this.#shared(at);
    const start = at + HEADER_BYTES - length;
    const end = Math.min(key.length, length + this.#rest(at));
    while (length < end && this.#bytes[start + length] === key[length]) length++;
    return length;
  }

  #isAfter(at: number, key: Uint8Array, common: number): boolean {
    const offset = common - this.#shared(at);
    return offset < this.#rest(at) && (this.#bytes[at + HEADER_BYTES + offset] as number) > (key[common] ?? -1);
  }

  /** Writes an entry's key into `decodedKey`, which must have its shared prefix. @returns the key's length */
  #decodeKey(at: number): number {
    const shared = this.#shared(at);
    copyBytes(this.#bytes, at + HEADER_BYTES, this.#next(at), decodedKey, shared);
    return shared + this.#rest(at);
  }

  /** Changes the length of an entry's shared prefix. @param before a key that has the present one */
  #share(at: number, shared: number, before: Uint8Array): void {
    const added = this.#shared(at) - shared;
    if (added === 0) return;
    this.#setLengths(at, shared, this.#rest(at) + added);
    this.#splice(at + HEADER_BYTES, Math.max(0, -added), Math.max(0, added));
    if (added > 0) copyBytes(before, shared, shared + added, this.#bytes, at + HEADER_BYTES);
  }

  #splice(at: number, removedBytes: number, addedBytes: number): void {
    const length = this.#length - removedBytes + addedBytes;
    if (length > this.#bytes.length) this.#reallocate(length);
    if (at + removedBytes < this.#length) this.#bytes.copyWithin(at + addedBytes, at + removedBytes, this.#length);
    this.#length = length;
  }

  #shrink(): void {
    if (this.#bytes.length - this.#length > 3 * STEP_BYTES) this.#reallocate(this.#length);
  }

  #reallocate(neededBytes: number): void {
    const bytes = Buffer.allocUnsafeSlow(Math.ceil(neededBytes / STEP_BYTES) * STEP_BYTES);
    this.#bytes.copy(bytes, 0, 0, this.#length);
    this.#bytes = bytes;
  }

  #setLengths(at: number, shared: number, rest: number): void {
    this.#bytes.writeUInt16LE(shared, at);
    this.#bytes.writeUInt16LE(rest, at + REST_AT);
  }

  #shared(at: number): number {
    return uint16(this.#bytes, at);
  }

  #rest(at: number): number {
    return uint16(this.#bytes, at + REST_AT);
  }

  #checksum(at: number): number {
    return this.#bytes.readUInt32LE(at + CHECKSUM_AT);
  }

  #next(at: number): number {
    return at + HEADER_BYTES + this.#rest(at);
  }
}
