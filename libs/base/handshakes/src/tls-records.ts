/** Kinds of records (RFC 8446, section 5.1). */
export const RecordKind = { changeCipherSpec: 20, alert: 21, handshake: 22, data: 23 } as const;

const KINDS = new Set<number>(Object.values(RecordKind));

export const RECORD_HEAD_BYTES = 5;
/** TLS 1.2 lets a cipher add so much to 16 KiB. */
const CONTENT_BYTES_MAX = 16 * 1024 + 2048;

export interface TlsRecord {
  readonly kind: number;
  /** As it came. */
  readonly whole: Buffer;
  readonly content: Buffer;
}

/** Cuts what one end of a TLS connection sends into its records. */
export class TlsRecords {
  #rest: Buffer = Buffer.alloc(0);

  add(bytes: Buffer): void {
    this.#rest = this.#rest.length === 0 ? bytes : Buffer.concat([this.#rest, bytes]);
  }

  /** @returns undefined where none is whole @throws RangeError for what is no record, or a too long one */
  next(): TlsRecord | undefined {
    if (this.#rest.length < RECORD_HEAD_BYTES) return undefined;
    const kind = this.#rest.readUInt8(0);
    if (!KINDS.has(kind)) throw new RangeError('data that is not TLS');
    const length = this.#rest.readUInt16BE(3);
    if (length > CONTENT_BYTES_MAX) throw new RangeError('a TLS record that is too long');
    const end = RECORD_HEAD_BYTES + length;
    if (this.#rest.length < end) return undefined;
    const whole = this.#rest.subarray(0, end);
    this.#rest = this.#rest.subarray(end);
    return { kind, whole, content: whole.subarray(RECORD_HEAD_BYTES) };
  }

  /** What is left, whole or not. */
  takeRest(): Buffer {
    const rest = this.#rest;
    this.#rest = Buffer.alloc(0);
    return rest;
  }
}
