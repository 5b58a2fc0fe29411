import type { Socket } from 'node:net';
import { systemClock, wipe } from '@coffer/kernel';
import { answerText } from '../answer-text.ts';
import { certificatesOf, wasNeverAsked } from '../client-certificates.ts';
import type { DraftInstruction, FromReader, Lesson, ToReader } from './messages.ts';
import type { Writer } from './reader-drafts.ts';
import type { SecureDoor } from './secure-door.ts';

/** An answer that the main thread has taught. */
export interface KnownAnswer extends Omit<Lesson, 'question'> {
  readonly number: number;
}

/** What a connection needs of its thread. */
export interface ReaderMeans {
  readonly tell: (message: FromReader) => void;
  /** A client with a good token has sent something. */
  readonly trustedAsked: () => void;
  readonly answerTo: (question: string) => KnownAnswer | undefined;
  /** Finds out whether an answer may be given again; `again` or `whole` follows, maybe at once. */
  readonly judge: (connection: number, known: KnownAnswer) => void;
  /** As `ReaderDrafts.begin`. */
  readonly draft: (writer: Writer, piece: Buffer, peer: string) => boolean;
  /** By its number. */
  readonly listener: number;
  /** Undefined: plain HTTP. */
  readonly door: SecureDoor | undefined;
}

/** What concerns one connection. */
type Instruction = Exclude<
  ToReader,
  | readonly ['open' | 'learn' | 'license' | 'renew' | 'newest', ...unknown[]]
  | readonly ['forget' | 'unlicense']
  | DraftInstruction
>;

/** Longer requests have no known answer. */
const QUESTION_BYTES_MAX = 4096;

/** A client's connection in a reader thread. */
export class ReaderConnection implements Writer {
  readonly #id: number;
  /** With TLS the bare one until the handshake is over. */
  #socket: Socket;
  readonly #means: ReaderMeans;
  /** What came and was not passed on yet. */
  readonly #waiting: Buffer[] = [];
  #hasEnded = false;
  #isTrusted = false;
  /** The main thread wants the next piece. */
  #isRead = false;
  #passedOn = 0;
  /** All that was passed on is answered: the next byte begins a request. */
  #rests = false;
  /** As the main thread says. */
  #peer = '';
  /** It is found out whether an answer may be given again to this piece; without one, its write is under way. */
  #asked: { readonly piece: Buffer; readonly known: KnownAnswer | undefined } | undefined;

  constructor(id: number, socket: Socket, means: ReaderMeans) {
    this.#id = id;
    this.#socket = socket;
    this.#means = means;
    // An error closes it, too.
    socket
      .setNoDelay(true)
      .on('error', () => undefined)
      .on('close', () => means.tell(['closed', id]));
    if (!means.door) this.#serve(socket);
  }

  #secure(isAsked: boolean): void {
    this.#means.door?.accept(this.#socket, isAsked, (secured) => {
      this.#serve(secured.pause());
      const certificates = wasNeverAsked(secured) ? undefined : (certificatesOf(secured) ?? []);
      this.#means.tell(['secured', this.#id, certificates]);
    });
  }

  #serve(socket: Socket): void {
    const { tell } = this.#means;
    this.#socket = socket
      .on('data', (piece: Buffer) => {
        if (this.#isTrusted) this.#means.trustedAsked();
        this.#waiting.push(piece);
        this.#advance();
      })
      .on('end', () => {
        this.#hasEnded = true;
        this.#advance();
      })
      .on('timeout', () => {
        // While its write is under way, the client is silent with good reason.
        if (this.#asked && !this.#asked.known) socket.setTimeout(socket.timeout ?? 0);
        else tell(['silent', this.#id, socket.bytesRead]);
      })
      .on('error', () => undefined);
  }

  follow(message: Instruction): void {
    const socket = this.#socket;
    const taken = (): void => this.#means.tell(['taken', this.#id]);
    switch (message[0]) {
      case 'secure':
        return this.#secure(message[2]);
      case 'trusted':
        this.#isTrusted = true;
        return;
      case 'read':
        this.#isRead = true;
        return this.#advance();
      case 'write':
        socket.write(message[2], 'latin1', message[3] ? taken : undefined);
        return;
      case 'end':
        socket.end(taken);
        return;
      case 'destroy':
        socket.destroy();
        return;
      case 'patience':
        socket.setTimeout(message[2]);
        return;
      case 'rests':
        this.#rests = message[2] === this.#passedOn;
        this.#peer = message[3];
        return this.#advance();
      case 'again':
        return this.#answer(message[2]);
      case 'whole':
        return this.passOnAsked();
    }
  }

  /** Does what can be done with the next piece. */
  #advance(): void {
    const [piece] = this.#waiting;
    if (piece && !this.#asked) this.#take(piece);
    const isWanted = this.#isRead && this.#waiting.length === 0;
    if (this.#hasEnded && this.#waiting.length === 0 && !this.#asked) this.#end();
    else if (isWanted === this.#socket.isPaused()) this.#socket[isWanted ? 'resume' : 'pause']();
  }

  #take(piece: Buffer): void {
    const { tell, judge, draft } = this.#means;
    // Only for a client that has taken its last answer.
    const mayAnswer = this.#rests && this.#socket.writableLength === 0;
    const known = mayAnswer ? this.#knownFor(piece) : undefined;
    if (known ?? (mayAnswer && draft(this, piece, this.#peer))) {
      this.#waiting.shift();
      this.#asked = { piece, known };
      if (known) judge(this.#id, known);
    } else if (this.#isRead) {
      this.#isRead = false;
      this.#rests = false;
      this.#passedOn += 1;
      this.#waiting.shift();
      tell(['heard', this.#id, alone(piece)]);
    }
  }

  passOnAsked(): void {
    if (this.#asked) this.#waiting.unshift(this.#asked.piece);
    this.#asked = undefined;
    this.#rests = false;
    this.#advance();
  }

  #knownFor(piece: Buffer): KnownAnswer | undefined {
    if (piece.length > QUESTION_BYTES_MAX) return undefined;
    const known = this.#means.answerTo(piece.toString('latin1'));
    const free = known?.free;
    return !free || (free.peer === this.#peer && free.listener === this.#means.listener) ? known : undefined;
  }

  #answer(requestId: string): void {
    const parts = this.#asked?.known?.parts;
    if (parts) this.answerAsked(answerText(parts, requestId, systemClock.nowMs()), false);
  }

  answerAsked(text: string, isLast: boolean): void {
    if (!this.#asked) return;
    wipe(this.#asked.piece);
    this.#asked = undefined;
    if (isLast) this.#rests = this.#isRead = false;
    this.#socket.write(text, 'latin1');
    this.#advance();
  }

  #end(): void {
    this.#hasEnded = false;
    this.#means.tell(['ended', this.#id]);
  }
}

/** A piece in memory of its own: what shares that would be sent along. */
function alone(piece: Buffer): Uint8Array {
  if (piece.length === piece.buffer.byteLength) return piece;
  const copy = new Uint8Array(piece);
  wipe(piece);
  return copy;
}
