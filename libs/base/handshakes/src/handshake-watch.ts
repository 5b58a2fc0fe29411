import { whatIsDear } from './dear-certificates.ts';
import { HandshakeCipher } from './handshake-cipher.ts';
import { HandshakeMessages, MessageKind } from './handshake-messages.ts';
import { RANDOM_BYTES } from './key-log.ts';
import { readServerHello } from './server-hello.ts';
import type { ServerHello } from './server-hello.ts';
import { RecordKind, TlsRecords } from './tls-records.ts';
import type { TlsRecord } from './tls-records.ts';

/** What one side sends until its handshake is over: certificates, a hello with a ticket, names of authorities. */
const HANDSHAKE_BYTES_MAX = 64 * 1024;

/** Of a key exchange without a curve: a server chooses its prime. 4,096 bits take 40 ms, 6,144 four times as long. */
const PRIME_BYTES_MAX = 512;

/** Whether a cipher suite of TLS 1.2 exchanges keys on a curve (RFC 8422, 5289, 7251, 7905). Others are hardly used. */
const hasCurve = (suite: number): boolean =>
  (suite >= 0xc001 && suite <= 0xc032) || (suite >= 0xc0ac && suite <= 0xc0af) || suite === 0xcca8 || suite === 0xcca9;

export interface WatchMeans {
  /** Its certificates are judged. */
  readonly side: 'client' | 'server';
  /** Hands on what the side has sent; null where it sends no more. */
  readonly pass: (bytes: Buffer | null) => void;
  /** Hears the random value of each hello of a client, before that is handed on. */
  readonly greeted?: (random: string) => void;
  /** Resolves when certificates may be checked. */
  readonly turn: () => Promise<void>;
}

/**
 * Reads the handshake of one side of a TLS connection before OpenSSL does, which checks certificates on the event loop,
 * however long that takes. In TLS 1.3 they are encrypted: the other side, which is ours, tells the secret for them.
 */
export class HandshakeWatch {
  readonly #means: WatchMeans;
  readonly #records = new TlsRecords();
  readonly #messages: HandshakeMessages;
  readonly #secret = Promise.withResolvers<Buffer>();
  /** What our side sends, until it has sent its hello. */
  #ownRecords: TlsRecords | undefined = new TlsRecords();
  #ownHello = Promise.withResolvers<ServerHello>();
  #heardBytes = 0;
  #hasEnded = false;
  #heard = Promise.withResolvers<void>();

  constructor(means: WatchMeans) {
    this.#means = means;
    this.#messages = new HandshakeMessages(() => this.#nextRecord(), means.pass);
  }

  /** The side has sent something. */
  hear(bytes: Buffer): void {
    this.#records.add(bytes);
    this.#heardBytes += bytes.length;
    this.#heard.resolve();
  }

  /** The side has ended the connection. */
  end(): void {
    this.#hasEnded = true;
    this.#heard.resolve();
  }

  /** No handshake has more: the rest can wait. */
  get isFull(): boolean {
    return this.#heardBytes > HANDSHAKE_BYTES_MAX;
  }

  /** Our side sends something. */
  say(bytes: Buffer): void {
    if (this.#means.side === 'server' || !this.#ownRecords) return;
    this.#ownRecords.add(bytes);
    for (let record = this.#ownRecords.next(); record; record = this.#ownRecords.next()) {
      if (record.kind !== RecordKind.handshake) continue;
      // OpenSSL has a record for each hello.
      const hello = readServerHello(record.content.subarray(4, 4 + record.content.readUIntBE(1, 3)));
      this.#ownHello.resolve(hello);
      if (hello.isRetry) continue;
      this.#ownRecords = undefined;
      return;
    }
  }

  /** @param secret with which the side encrypts its handshake */
  learn(secret: Buffer): void {
    this.#secret.resolve(secret);
  }

  /**
   * Resolves when all certificates were judged and handed on, with the bytes behind them.
   *
   * @throws RangeError for what is dear to check, or cannot be understood
   */
  async finish(): Promise<Buffer> {
    const { isTls13, suite } = await this.#greet();
    if (isTls13) {
      const cipher = new HandshakeCipher(suite, await this.#secret.promise);
      this.#messages.cipher = cipher;
      try {
        while ((await this.#judgeNext(suite)) !== MessageKind.finished);
      } finally {
        cipher.forget();
      }
    } else while ((await this.#judgeNext(suite)) !== undefined);
    this.#messages.release();
    return this.#records.takeRest();
  }

  /** Hands on the first messages, from which the keys follow. */
  async #greet(): Promise<ServerHello> {
    const isClient = this.#means.side === 'client';
    for (;;) {
      // After a request for another hello there may be a change of ciphers, which changes none.
      const message = (await this.#messages.next()) ?? (await this.#messages.next());
      if (message?.kind !== (isClient ? MessageKind.clientHello : MessageKind.serverHello))
        throw new RangeError('a handshake that does not begin with a ClientHello');
      if (isClient) {
        this.#means.greeted?.(clientRandom(message.body));
        this.#messages.release();
      }
      const hello = isClient ? await this.#ownHello.promise : readServerHello(message.body);
      if (!isClient && hello.isTls13) this.#messages.release();
      if (!hello.isRetry) return hello;
      this.#ownHello = Promise.withResolvers();
    }
  }

  /** @returns the kind of message; undefined where ciphers change */
  async #judgeNext(suite: number): Promise<number | undefined> {
    const message = await this.#messages.next();
    const isPrime = message?.kind === MessageKind.keyExchange && !hasCurve(suite);
    if (isPrime && message.body.readUInt16BE(0) > PRIME_BYTES_MAX)
      throw new RangeError('a key exchange that is too expensive');
    if (message?.kind !== MessageKind.certificate) return message?.kind;
    const certificates = certificatesIn(message.body, this.#messages.cipher !== undefined);
    const dear = whatIsDear(certificates);
    if (dear !== undefined) throw new RangeError(`certificates that are too expensive to verify: ${dear}`);
    if (certificates.length > 0) await this.#means.turn();
    return message.kind;
  }

  async #nextRecord(): Promise<TlsRecord> {
    for (;;) {
      const record = this.#records.next();
      if (record) return record;
      if (this.isFull) throw new RangeError('a handshake that is too long');
      if (this.#hasEnded) this.#means.pass(null);
      this.#heard = Promise.withResolvers();
      await this.#heard.promise;
    }
  }
}

/** As a key log has it. It follows the version. */
const clientRandom = (hello: Buffer): string => hello.toString('hex', 2, 2 + RANDOM_BYTES);

/**
 * The list in a message (RFC 8446, section 4.4.2; RFC 5246, section 7.4.2).
 *
 * @throws RangeError where its lengths do not fit
 */
function certificatesIn(body: Buffer, isTls13: boolean): readonly Buffer[] {
  let at = isTls13 ? 1 + body.readUInt8(0) : 0;
  if (body.readUIntBE(at, 3) !== body.length - at - 3) throw new RangeError('a truncated certificate list');
  const found: Buffer[] = [];
  for (at += 3; at < body.length;) {
    const begin = at + 3;
    const end = begin + body.readUIntBE(at, 3);
    if (end > body.length) throw new RangeError('a truncated certificate');
    found.push(body.subarray(begin, end));
    // What else is told of it.
    at = isTls13 ? end + 2 + body.readUInt16BE(end) : end;
  }
  return found;
}
