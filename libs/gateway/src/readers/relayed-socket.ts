import { Socket } from 'node:net';
import { ONE_PIECE } from '@coffer/handshakes';
import type { Licence, Licensable } from '@coffer/core-pipeline';
import { SMALL_BYTES } from '../body-budget.ts';
import type { PlainHead } from '../plain-head.ts';
import type { Taught } from './lessons.ts';
import type { ToReader } from './messages.ts';

/** The two ends of a connection, as the node knows them. */
export type Ends = Partial<Pick<Socket, 'remoteAddress' | 'remotePort' | 'localAddress' | 'localPort'>>;

/** The way to the thread. */
export interface ReaderLine {
  readonly tell: (message: ToReader) => void;
  /** @param text the whole answer, as it was sent */
  readonly teach: (taught: Taught, text: string) => void;
  /** @param head of the write that it comes from */
  readonly grant: (licence: Licence, head: PlainHead) => void;
  /** Whether the thread is about to end. */
  readonly isRetired: () => boolean;
}

/** Where drafts fail again and again, a licence for each write would cost as much as the write. */
const PIECES_PER_LICENCE = 8;

type Done = (error?: Error | null) => void;
interface Piece {
  readonly chunk: unknown;
  readonly encoding: BufferEncoding;
}

/**
 * The main thread's side of a connection that a reader thread has. It is a socket in all that fronts use; the thread
 * does what the kernel does for others.
 */
export class RelayedSocket extends Socket {
  override readonly remoteAddress: string;
  override readonly remotePort: number;
  override readonly localAddress: string;
  override readonly localPort: number;
  /** What the client showed, as `Connection.clientCertificates`; undefined: it was not asked, or speaks plain HTTP. */
  certificates: readonly string[] | undefined;
  isSecured = false;
  override bytesRead = 0;
  override timeout = 0;
  readonly #id: number;
  readonly #line: ReaderLine;
  /** Pieces that have come. */
  #pieces = 0;
  /** Pieces that had come when the thread was last told that all is answered. */
  #restedAt = -1;
  /** Pieces that have to have come before the next licence. */
  #licensableAt = 0;
  /** Written, and not known to be taken. */
  #unconfirmedBytes = 0;
  #whenTaken: Done | undefined;
  #whenSecured: (() => void) | undefined;

  constructor(id: number, ends: Ends, line: ReaderLine) {
    // A socket hands the options of streams on.
    const options = { allowHalfOpen: true, readableHighWaterMark: ONE_PIECE };
    super(options);
    this.remoteAddress = ends.remoteAddress ?? '';
    this.remotePort = ends.remotePort ?? 0;
    this.localAddress = ends.localAddress ?? '';
    this.localPort = ends.localPort ?? 0;
    this.#id = id;
    this.#line = line;
  }

  /** Its thread is about to end: the next answer is its last. */
  get isLeaving(): boolean {
    return this.#line.isRetired();
  }

  // ---- what the thread tells

  secured(certificates: readonly string[] | undefined): void {
    this.isSecured = true;
    this.certificates = certificates;
    this.#whenSecured?.();
  }

  heard(piece: Uint8Array): void {
    this.#pieces += 1;
    this.bytesRead += piece.length;
    this.push(Buffer.from(piece.buffer, piece.byteOffset, piece.length));
  }

  ended(): void {
    this.push(null);
  }

  taken(): void {
    this.#unconfirmedBytes = 0;
    this.#take();
  }

  /** @param bytesRead with those that the thread has answered itself */
  fellSilent(bytesRead: number): void {
    this.bytesRead = bytesRead;
    this.emit('timeout');
  }

  // ---- what the front tells

  /** Has the thread make the TLS handshake. */
  secure(asksForCertificates: boolean, then: () => void): void {
    this.#whenSecured = then;
    this.#line.tell(['secure', this.#id, asksForCertificates]);
  }

  /** While such clients ask, the thread gives strangers' handshakes a part of its time only. */
  trust(): void {
    this.#line.tell(['trusted', this.#id]);
  }

  /** All that came is answered: the thread may ask whether it may answer the next request. */
  rest(): void {
    if (this.readableLength > 0) return;
    this.#restedAt = this.#pieces;
    this.#line.tell(['rests', this.#id, this.#pieces, this.remoteAddress]);
  }

  /** The thread learns an answer that it does not know: otherwise it would have asked. */
  teach(taught: Taught, text: string): void {
    if (this.#restedAt === this.#pieces - 1 && text.length <= SMALL_BYTES) this.#line.teach(taught, text);
  }

  /** As `teach`, for a write. */
  offerLicence(makeLicence: Licensable['makeLicence'], head: PlainHead): void {
    if (this.#restedAt !== this.#pieces - 1 || this.#pieces < this.#licensableAt) return;
    this.#licensableAt = this.#pieces + PIECES_PER_LICENCE;
    const licence = makeLicence();
    if (licence) this.#line.grant(licence, head);
  }

  override setTimeout(ms: number, callback?: () => void): this {
    this.timeout = ms;
    this.#line.tell(['patience', this.#id, ms]);
    if (callback) this.once('timeout', callback);
    return this;
  }

  // ---- what streams ask

  override _read(): void {
    this.#line.tell(['read', this.#id]);
  }

  override _write(chunk: string | Uint8Array, encoding: BufferEncoding, done: Done): void {
    const piece = typeof chunk === 'string' && encoding !== 'latin1' ? Buffer.from(chunk, encoding) : chunk;
    this.#unconfirmedBytes += piece.length;
    const tells = this.#unconfirmedBytes > SMALL_BYTES;
    // A copy: what shares its memory would be sent along.
    this.#line.tell(['write', this.#id, typeof piece === 'string' ? piece : new Uint8Array(piece), tells]);
    if (tells) this.#whenTaken = done;
    else done();
  }

  override _writev(pieces: Piece[], done: Done): void {
    const bytes = pieces.map(({ chunk, encoding }) =>
      typeof chunk === 'string' ? Buffer.from(chunk, encoding) : (chunk as Uint8Array),
    );
    this._write(Buffer.concat(bytes), 'latin1', done);
  }

  override _final(done: Done): void {
    this.#line.tell(['end', this.#id]);
    this.#whenTaken = done;
  }

  override _destroy(error: Error | null, done: Done): void {
    this.#line.tell(['destroy', this.#id]);
    this.#take(error ?? new Error('the connection was closed'));
    super._destroy(error, done);
  }

  #take(error?: Error): void {
    const done = this.#whenTaken;
    this.#whenTaken = undefined;
    done?.(error);
  }
}
