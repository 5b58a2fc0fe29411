import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import { clientNetwork } from '@coffer/kernel';
import { HandshakeWatch } from './handshake-watch.ts';
import type { WatchMeans } from './handshake-watch.ts';
import type { HandshakeTurns } from './handshakes.ts';
import { LaterRecords } from './later-records.ts';
import { ONE_PIECE } from './one-piece.ts';
import { isRetryRecord } from './server-hello.ts';
import { RecordKind } from './tls-records.ts';

/** Smaller records, in bytes, cost what is above them more than their bytes do: a letter takes some 15 µs. */
const SMALL_BYTES = 512;
/**
 * A request has two, but strangers send a thousand in one piece, on each of a thousand connections. Nodes deal with 32
 * frames of another one in a turn, and wait for no more records than that.
 */
const SMALL_AT_ONCE = 16;

/**
 * The plain connection below TLS with a stranger. What he sends for the handshake reaches OpenSSL when his certificates
 * were found to be cheap to check. After it OpenSSL gets one record at a time, few that bring no data, and few small
 * ones in a turn of the loop.
 */
export class GuardedSocket extends Duplex {
  readonly #plain: Socket;
  readonly #turns: HandshakeTurns;
  readonly #batchesReads: boolean;
  #watch: HandshakeWatch | undefined;
  #later: LaterRecords | undefined;
  #hasEnded = false;
  /** The next records wait for a turn. */
  #waits = false;
  /** The last hello that our side has sent: none, a request for another hello, or its final one. */
  #ownHello: 'none' | 'retry' | 'final' = 'none';
  /** Reads what comes here. */
  #secured: TLSSocket | undefined;

  /** @param batchesReads see `#handOnAfterReads`; for ports with many connections */
  constructor(plain: Socket, turns: HandshakeTurns, batchesReads = false) {
    super({ allowHalfOpen: plain.allowHalfOpen, readableHighWaterMark: ONE_PIECE });
    this.#plain = plain;
    this.#turns = turns;
    this.#batchesReads = batchesReads;
    // What has come may still wait here, and be answered.
    plain.allowHalfOpen = true;
    plain.on('data', (piece: Buffer) => (this.#ownHello === 'retry' ? this.#hearInTurn(piece) : this.#hear(piece)));
    plain.on('end', () => {
      this.#hasEnded = true;
      if (this.#watch) this.#watch.end();
      else if (!this.#waits) this.push(null);
    });
    plain.on('error', (error) => this.destroy(error));
    plain.on('close', () => this.destroy());
  }

  /** @param secret with which the other side encrypts its handshake */
  learn(secret: Buffer): void {
    this.#watch?.learn(secret);
  }

  /** @param secured the TLS connection above this one */
  protected carry(secured: TLSSocket): void {
    this.#secured = secured;
  }

  /** From now on the other side sends its handshake. */
  protected watch(means: Pick<WatchMeans, 'side' | 'greeted'>): void {
    this.#watch = new HandshakeWatch({
      ...means,
      pass: (bytes) => void this.push(bytes),
      turn: () => this.#turn(),
    });
    this.#watch.finish().then(
      (rest) => this.#open(rest),
      (error: unknown) => this.destroy(error as Error),
    );
  }

  /** Instead of `watch`, where the peer is asked for no certificate. Call it once TLS reads from this stream. */
  protected limitRecordsOnly(): void {
    this.#open(Buffer.alloc(0));
  }

  #open(rest: Buffer): void {
    const later = new LaterRecords(this.#watch !== undefined);
    this.#watch = undefined;
    // The TLS socket has taken this over, and ends this one when it has sent all.
    this.allowHalfOpen = true;
    this.#later = later;
    // TLS listens for longer, and has read the record by now.
    this.on('data', () => {
      if (!later.hasRead(this.#secured?.bytesRead ?? 0)) this.destroy(new Error('too many records without data'));
    });
    if (rest.length > 0) this.#hear(rest);
    this.#readOn();
  }

  #turn(): Promise<void> {
    return new Promise((resolve) => {
      const cancel = this.#turns.waitForHandshake(clientNetwork(this.#plain.remoteAddress ?? ''), () => {
        this.off('close', cancel);
        resolve();
      });
      this.once('close', cancel);
    });
  }

  /** A second hello costs the key exchange and the signature, and a client could release many at once. */
  #hearInTurn(piece: Buffer): void {
    this.#waits = true;
    this.#plain.pause();
    void this.#turn().then(() => {
      this.#waits = false;
      this.#hear(piece);
      this.#readOn();
    });
  }

  #hear(piece: Buffer): void {
    if (this.#watch) {
      this.#watch.hear(piece);
      if (this.#watch.isFull) this.#plain.pause();
    } else if (this.#later) {
      this.#later.add(piece);
      if (this.#waits) this.#plain.pause();
      else if (this.#batchesReads && this.#secured) this.#handOnAfterReads(this.#later);
      else this.#handOn(this.#later);
    }
    // Some protocols talk before TLS begins.
    else if (!this.push(piece)) this.#plain.pause();
  }

  #handOn(later: LaterRecords): void {
    let small = 0;
    try {
      for (let record = later.next(); record && !this.destroyed; record = later.next()) {
        if (!this.push(record)) this.#plain.pause();
        if (record.length >= SMALL_BYTES || ++small < SMALL_AT_ONCE) continue;
        this.#handOnInTurn(later);
        return;
      }
    } catch (error) {
      this.destroy(error as Error);
    }
  }

  #handOnInTurn(later: LaterRecords): void {
    this.#waits = true;
    this.#plain.pause();
    void this.#turn().then(() => this.#endWait(later));
  }

  /**
   * Decrypts when the event loop has read all its sockets. Node shares one buffer of 64 KiB among streams: a TCP
   * read needs all of it, and a decrypted record keeps a part. Alternating, they would allocate one for each request.
   */
  #handOnAfterReads(later: LaterRecords): void {
    this.#waits = true;
    setImmediate(() => this.#endWait(later));
  }

  #endWait(later: LaterRecords): void {
    this.#waits = false;
    this.#handOn(later);
    this.#readOn();
  }

  #readOn(): void {
    if (this.#waits) return;
    if (this.#hasEnded) this.push(null);
    else if (this.readableLength < this.readableHighWaterMark) this.#plain.resume();
  }

  override _read(): void {
    if (!this.#waits && !this.#watch?.isFull) this.#plain.resume();
  }

  /** Hears each piece that our side sends, before it goes. */
  protected say(piece: Buffer): void {
    if (this.#ownHello !== 'final' && piece[0] === RecordKind.handshake)
      this.#ownHello = isRetryRecord(piece) ? 'retry' : 'final';
    this.#watch?.say(piece);
  }

  override _write(piece: Buffer, _: BufferEncoding, done: (error?: Error | null) => void): void {
    this.say(piece);
    this.#plain.write(piece, done);
  }

  override _writev(pieces: readonly { readonly chunk: Buffer }[], done: (error?: Error | null) => void): void {
    for (const { chunk } of pieces) this.say(chunk);
    this.#plain.write(Buffer.concat(pieces.map(({ chunk }) => chunk)), done);
  }

  override _final(done: () => void): void {
    this.#plain.end(done);
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#plain.destroy();
    done(error);
  }
}
