import type { HandshakeCipher } from './handshake-cipher.ts';
import { RecordKind } from './tls-records.ts';
import type { TlsRecord } from './tls-records.ts';

/** Kinds of messages that one side of a handshake sends (RFC 8446, section 4; RFC 5246, section 7.4). */
export const MessageKind = { clientHello: 1, serverHello: 2, certificate: 11, keyExchange: 12, finished: 20 } as const;

/**
 * With new ticket, encrypted extensions, a client's key exchange, request, end of the server's hello, and proof of a
 * certificate. Certificates that are compressed are no such message: nobody asks for them.
 */
const KNOWN: ReadonlySet<number> = new Set([...Object.values(MessageKind), 4, 8, 13, 14, 15, 16]);

const HEAD_BYTES = 4;
/** Certificates in pieces of 512 bytes, as small as clients may ask for (RFC 6066, section 4), take half of it. */
const RECORDS_MAX = 128;

export interface HandshakeMessage {
  readonly kind: number;
  readonly body: Buffer;
}

/**
 * The messages of one side's handshake, from its records. Records are handed on when all that began in them was asked
 * for, and so found good.
 */
export class HandshakeMessages {
  /** From the moment when the side encrypts its messages. */
  cipher: HandshakeCipher | undefined;
  readonly #nextRecord: () => Promise<TlsRecord>;
  readonly #pass: (record: Buffer) => void;
  #held: Buffer[] = [];
  #rest: Buffer = Buffer.alloc(0);
  #records = 0;

  constructor(nextRecord: () => Promise<TlsRecord>, pass: (record: Buffer) => void) {
    this.#nextRecord = nextRecord;
    this.#pass = pass;
  }

  /**
   * The former message was good.
   *
   * @returns undefined for a change of ciphers: it is no message, and means nothing in TLS 1.3
   * @throws RangeError for what is no handshake
   */
  async next(): Promise<HandshakeMessage | undefined> {
    for (;;) {
      const message = this.#take();
      if (message) return message;
      if (this.#rest.length === 0) this.release();
      const record = await this.#nextRecord();
      if (++this.#records > RECORDS_MAX) throw new RangeError('a handshake in too many records');
      this.#held.push(record.whole);
      const { kind, content } = this.#open(record);
      if (kind === RecordKind.handshake && content.length > 0) this.#rest = Buffer.concat([this.#rest, content]);
      else if (kind === RecordKind.changeCipherSpec && this.#rest.length === 0) return undefined;
      else if (kind !== RecordKind.alert) throw new RangeError('a record that belongs to no handshake');
    }
  }

  /** Hands on all that came. @throws RangeError where more has begun: keys change between two records */
  release(): void {
    if (this.#rest.length > 0) throw new RangeError('a handshake message that spans a key change');
    for (const record of this.#held) this.#pass(record);
    this.#held = [];
  }

  #open(record: TlsRecord): Pick<TlsRecord, 'kind' | 'content'> {
    if (!this.cipher) return record;
    if (record.kind === RecordKind.handshake) throw new RangeError('a message that is not encrypted');
    return record.kind === RecordKind.data ? this.cipher.open(record) : record;
  }

  #take(): HandshakeMessage | undefined {
    if (this.#rest.length < HEAD_BYTES) return undefined;
    const kind = this.#rest.readUInt8(0);
    if (!KNOWN.has(kind)) throw new RangeError(`an unknown message (${String(kind)})`);
    const end = HEAD_BYTES + this.#rest.readUIntBE(1, 3);
    if (this.#rest.length < end) return undefined;
    const body = this.#rest.subarray(HEAD_BYTES, end);
    this.#rest = this.#rest.subarray(end);
    return { kind, body };
  }
}
