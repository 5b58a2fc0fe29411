import { RecordKind, TlsRecords } from './tls-records.ts';

/**
 * The last message of a handshake, encrypted, takes 96 bytes at most. A longer record has more behind it, such as the
 * certificates of the next handshake.
 */
const LAST_RECORD_BYTES_MAX = 128;

/**
 * Records without data that a peer may send beyond those with data: tickets, new keys, warnings. OpenSSL takes ten
 * microseconds for new keys, which need 27 bytes, and tells nobody of them.
 */
const EMPTY_MAX = 64;

/**
 * What a peer sends after its handshake, with any version of TLS. No other handshake may follow: its certificates would
 * be encrypted with keys that nobody tells.
 */
export class LaterRecords {
  readonly #records = new TlsRecords();
  /** With TLS 1.2 the last message of the one handshake is still to come. */
  #mayFinish = true;
  #dataBytes = 0;
  #empty = 0;
  readonly #wasInspected: boolean;

  /** @param wasInspected false where no certificate is requested: then the handshake's own records come here too */
  constructor(wasInspected: boolean) {
    this.#wasInspected = wasInspected;
  }

  add(bytes: Buffer): void {
    this.#records.add(bytes);
  }

  /** @returns undefined where none is whole @throws RangeError for what is no record, or begins another handshake */
  next(): Buffer | undefined {
    const record = this.#records.next();
    if (!record) return undefined;
    const isLast = this.#mayFinish && record.content.length <= LAST_RECORD_BYTES_MAX;
    if (this.#wasInspected && record.kind === RecordKind.handshake && !isLast)
      throw new RangeError('a renegotiation attempt');
    this.#mayFinish = false;
    return record.whole;
  }

  /**
   * TLS has read one more record.
   *
   * @param dataBytes that TLS has given out so far
   * @returns false where too many brought none
   */
  hasRead(dataBytes: number): boolean {
    this.#empty = dataBytes === this.#dataBytes ? this.#empty + 1 : Math.max(0, this.#empty - 1);
    this.#dataBytes = dataBytes;
    return this.#empty <= EMPTY_MAX;
  }
}
