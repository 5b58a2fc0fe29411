/** Bytes that are not what SSH's formats want. The message says why, and shows none of them. */
export class WireError extends Error {
  override readonly name = 'WireError';
}

export function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

export function uint64(value: bigint): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(value);
  return bytes;
}

/** Text or bytes with their length in front: `string` in RFC 4251, section 5. */
export function counted(content: Uint8Array | string): Buffer {
  const bytes = typeof content === 'string' ? Buffer.from(content) : content;
  return Buffer.concat([uint32(bytes.length), bytes]);
}

/** A natural number from its bytes, the highest first: `mpint` there. */
export function natural(magnitude: Uint8Array): Buffer {
  const first = magnitude.findIndex((byte) => byte !== 0);
  const digits = first === -1 ? new Uint8Array() : magnitude.subarray(first);
  // A first bit of 1 would make it negative.
  return counted((digits[0] ?? 0) >= 0x80 ? Buffer.concat([Buffer.of(0), digits]) : digits);
}

/** Reads these formats. Each method throws a `WireError` where the bytes end early. */
export class WireReader {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  /** What has not been read yet. */
  get rest(): Buffer {
    return this.#bytes.subarray(this.#at);
  }

  uint32(): number {
    return this.raw(4).readUInt32BE();
  }

  raw(length: number): Buffer {
    if (length > this.rest.length) throw new WireError('ssh: short read');
    this.#at += length;
    return this.#bytes.subarray(this.#at - length, this.#at);
  }

  counted(): Buffer {
    return this.raw(this.uint32());
  }

  text(): string {
    return this.counted().toString();
  }

  /** A natural number, without zeros in front. */
  natural(): Buffer {
    const bytes = this.counted();
    if ((bytes[0] ?? 0) >= 0x80) throw new WireError('ssh: a number is negative');
    const first = bytes.findIndex((byte) => byte !== 0);
    return first === -1 ? Buffer.alloc(0) : bytes.subarray(first);
  }

  /** @throws WireError where more follows */
  end(): void {
    if (this.rest.length > 0) throw new WireError('ssh: trailing data');
  }
}
