/** Reads files of Kerberos: numbers have their highest byte first. */
export class Cursor {
  readonly #bytes: Buffer;
  readonly #cutShort: () => Error;
  #at = 0;

  /** @param cutShort what all methods throw beyond the end */
  constructor(bytes: Buffer, cutShort: () => Error) {
    this.#bytes = bytes;
    this.#cutShort = cutShort;
  }

  get left(): number {
    return this.#bytes.length - this.#at;
  }

  take(length: number): Buffer {
    if (length > this.left) throw this.#cutShort();
    this.#at += length;
    return this.#bytes.subarray(this.#at - length, this.#at);
  }

  uint8(): number {
    return this.take(1).readUInt8();
  }

  uint16(): number {
    return this.take(2).readUInt16BE();
  }

  int32(): number {
    return this.take(4).readInt32BE();
  }

  uint32(): number {
    return this.take(4).readUInt32BE();
  }
}
