const SAFE_BITS = 53;
const BITS_A_BYTE = 7;

/**
 * Reads what a `ByteWriter` wrote. The bytes may be damaged or hostile: each method throws at the first byte that is
 * not what it should be, and none reads beyond the end or allocates more than the input has.
 */
export class ByteReader {
  readonly #buffer: Buffer;
  readonly #errorOf: (reason: string) => Error;
  #at = 0;

  /** @param errorOf makes the error that all methods throw, from a reason that holds none of the bytes */
  constructor(bytes: Uint8Array, errorOf: (reason: string) => Error) {
    this.#buffer = Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.#errorOf = errorOf;
  }

  get offset(): number {
    return this.#at;
  }

  get remaining(): number {
    return this.#buffer.length - this.#at;
  }

  byte(): number {
    const value = this.#buffer[this.#at];
    if (value === undefined) throw this.#errorOf('is truncated');
    this.#at++;
    return value;
  }

  flag(): boolean {
    const value = this.byte();
    if (value > 1) throw this.#errorOf('a flag is 0 or 1');
    return value === 1;
  }

  /** A safe integer of at least 0, in its shortest form. */
  varint(): number {
    let value = 0;
    for (let bits = 0, scale = 1; bits < SAFE_BITS; bits += BITS_A_BYTE, scale *= 0x80) {
      const byte = this.byte();
      value += (byte & 0x7f) * scale;
      if (byte >= 0x80) continue;
      if (byte === 0 && bits > 0) throw this.#errorOf('a number is written in its shortest form');
      if (!Number.isSafeInteger(value)) throw this.#errorOf('a number is a safe integer');
      return value;
    }
    throw this.#errorOf('a number has at most eight bytes');
  }

  /** 32 bits, little endian. */
  uint32(): number {
    const at = this.#take(4);
    return this.#buffer.readUInt32LE(at);
  }

  /** How many things follow, of at least `bytesEach` bytes. */
  count(bytesEach: number): number {
    const count = this.varint();
    if (count * bytesEach > this.remaining) throw this.#errorOf('is truncated');
    return count;
  }

  /** Bytes without a length in front; a view into the input, not a copy. */
  raw(length: number): Uint8Array {
    const at = this.#take(length);
    return this.#buffer.subarray(at, this.#at);
  }

  /** Length and contents, which stay part of the input. */
  bytes(): Uint8Array {
    return this.raw(this.varint());
  }

  text(): string {
    const at = this.#take(this.varint());
    return this.#buffer.toString('utf8', at, this.#at);
  }

  /** @throws if anything is left */
  end(): void {
    if (this.remaining > 0) throw this.#errorOf('has trailing bytes');
  }

  /** The error for a value that the reader itself cannot judge. */
  damaged(reason = 'has an unknown format'): Error {
    return this.#errorOf(reason);
  }

  /** Goes on by `length` bytes. @returns where they begin */
  #take(length: number): number {
    if (length > this.remaining) throw this.#errorOf('is truncated');
    const at = this.#at;
    this.#at += length;
    return at;
  }
}
