import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { discard } from '@coffer/kernel';
import type { Place } from '@coffer/kernel';
import type { Holding } from './body-budget.ts';
import type { Intake } from './intake.ts';
import type { AdmissionScheduler } from './admission-scheduler.ts';
import { MessageFramer } from '@coffer/kernel/message-framer';
import type { Doubt } from '@coffer/kernel/message-framer';

/** Answers one message. */
export type Serve = (message: IncomingMessage, response: ServerResponse) => void;

/** The other end of a connection, as far as it has shown itself. */
export interface Client {
  /** Whether a request on this connection had a good token. */
  readonly trusted: boolean;
  /** Keeps the connection where strangers' have to go. */
  trust(): void;
}

/** Answers one message of a client. */
export type ServeClient = (message: IncomingMessage, response: ServerResponse, client: Client) => void;

/** What a connection needs of its listener. */
export interface ConnectionGateMeans {
  readonly admission: AdmissionScheduler;
  readonly intake: Intake;
  /** The connection's place among all of the node. */
  readonly place: Place;
  /** For what it has sent: a request's head until it is answered, and bytes that are no request yet. */
  readonly backlog: Holding;
  /** Answers bytes that are no message, and ends the connection. */
  readonly refuse: (doubt: Doubt) => void;
}

/**
 * A head is kept as bytes, as the parser's text, as URL and headers, and as the path, whose letters may take two bytes.
 */
const COPIES_OF_HEAD = 4;
/** What a socket that is not read buffers at most: two pieces of Node's size. */
const UNREAD_BYTES = 128 * 1024;
/** A stranger who has sent no more is read on while others pay for what they sent: small requests get through. */
const SMALL_BYTES = 4096;

/**
 * Stands between a connection and Node's HTTP parser, and lets one message through at a time: the next one when the
 * last is answered and the loop has a turn for it. Until then the socket is not read, so that TCP makes the client
 * wait. So pipelined requests run one after the other (RFC 9112, 9.3.2: a read must see the write sent before it), and
 * a client that sends without end has no more here than what its socket buffers.
 */
export class ConnectionGate implements Client {
  readonly socket: Socket;
  readonly #means: ConnectionGateMeans;
  readonly #hear = (chunk: Buffer): void => this.#arrived(chunk);
  /** The `data` listeners of Node's HTTP server. */
  readonly #parsers: readonly ((chunk: Buffer) => void)[];
  readonly #framer = new MessageFramer();
  /** The first letters of a message whose method is not all there yet. */
  #crumb: Buffer | undefined;
  /** The latest message has reached the parser, and the parser has handed it out. */
  #served = true;
  /** The answer that is under way. */
  #answer: ServerResponse | undefined;
  #leave: (() => void) | undefined;
  #trusted = false;
  #line: 'none' | 'waits' | 'called' = 'none';
  /** What the socket was given back, and holds until it is read again. */
  #unreadBytes = 0;
  /** The last piece of a message that came in several waits for a turn, since the work begins with it. */
  #holdsBack = false;
  /** Bytes that were counted as a stranger's, all together and since it was last made to wait. */
  #countedBytes = 0;
  #unpaidBytes = 0;
  /** A stranger is not read until the bytes that strangers sent are paid. */
  #mute = false;
  /** Its message asked for more all the same, and the socket holds that. */
  #heldWhileMute = false;

  /** @param socket one that an HTTP server has just begun to listen to */
  constructor(socket: Socket, means: ConnectionGateMeans) {
    this.socket = socket;
    this.#means = means;
    this.#parsers = socket.listeners('data') as ((chunk: Buffer) => void)[];
    for (const parser of this.#parsers) socket.off('data', parser);
    // Node reads the connection below JavaScript until somebody else wants to hear it.
    socket.on('data', this.#hear);
  }

  get trusted(): boolean {
    return this.#trusted;
  }

  /** The address under which it takes turns with others. */
  get household(): string {
    return this.#means.place.household;
  }

  trust(): void {
    if (!this.#trusted) {
      this.#means.backlog.trust();
      this.#means.admission.clientAuthenticated(this.household);
    }
    this.#trusted = true;
    this.#means.place.trust();
    this.#unmute();
  }

  /**
   * The connection speaks something else than HTTP from now on, for as long as it takes: it keeps its place, and what
   * comes in is not read here.
   *
   * @param leave ends it politely when the listener is about to close
   */
  surrender(leave: () => void): void {
    this.#leave = leave;
    this.#answer = undefined;
    this.socket.off('data', this.#hear);
    this.working();
    // What its request says is kept for as long as it lasts.
    this.#means.backlog.change(this.#framer.fieldBytes * COPIES_OF_HEAD);
  }

  /** Asks the client to go elsewhere, where the connection speaks no HTTP any more. */
  sendAway(): void {
    this.#leave?.();
  }

  get answer(): ServerResponse | undefined {
    return this.#answer;
  }

  /** Whether the client has sent something that waits for admission. */
  get isQueued(): boolean {
    return this.#line === 'waits' || this.#holdsBack || this.#mute;
  }

  /** Whether all that was asked here is answered, and nothing more is on its way as far as anybody knows. */
  get rests(): boolean {
    return this.#framer.between && this.#framer.fieldBytes > 0 && this.#served && !this.#answer;
  }

  /**
   * A message that the parser has handed out.
   *
   * @returns false where the parser found more messages than there are: it is not to be served, and the connection is
   * gone
   */
  admit(answer: ServerResponse): boolean {
    if (this.#served) {
      this.socket.destroy();
      return false;
    }
    this.#served = true;
    this.#answer = answer;
    return true;
  }

  /** All of the answer is on its way. From now on the client is waited for again: it may not take it. */
  sending(): void {
    this.#means.place.wait();
  }

  /** The client waits for the node: its connection does not give way. */
  working(): void {
    this.#means.place.work();
  }

  /** The answer is taken, or its client gone. */
  over(): void {
    this.#answer = undefined;
    this.#hold();
    if (this.socket.isPaused() && !(this.#mute && this.#unreadBytes === 0)) this.#queue();
  }

  #arrived(piece: Buffer): void {
    if (!this.#trusted) this.#count();
    if (this.#mute) {
      this.socket.pause();
      this.socket.unshift(piece);
      this.#heldWhileMute = true;
      this.#hold();
      return;
    }
    this.#take(piece);
    if (!this.#trusted && this.#unpaidBytes > SMALL_BYTES && !this.#means.intake.open) this.#silence();
  }

  /** Has strangers pay for what came in since the last look. */
  #count(): void {
    const { bytesRead } = this.socket;
    const bytes = bytesRead - this.#countedBytes;
    this.#countedBytes = bytesRead;
    this.#unpaidBytes += bytes;
    this.#means.intake.took(bytes);
  }

  #silence(): void {
    const { socket } = this;
    if (socket.destroyed || socket.writableEnded) return;
    this.#mute = true;
    socket.pause();
    this.#means.intake.wait(this.#means.place.household, () => this.#unmute());
  }

  #unmute(): void {
    if (!this.#mute) return;
    this.#mute = false;
    this.#heldWhileMute = false;
    this.#unpaidBytes = 0;
    this.#hold();
    // Otherwise it waits for a turn, or for its answer.
    if (!this.#holdsBack && (this.#unreadBytes === 0 || this.#line === 'called')) this.socket.resume();
  }

  #take(piece: Buffer): void {
    const { socket } = this;
    const chunk = this.#crumb ? Buffer.concat([this.#crumb, piece]) : piece;
    this.#crumb = undefined;
    // The last answer was given: nothing more is heard.
    if (socket.writableEnded || socket.destroyed) {
      discard(chunk);
      return;
    }
    const isNew = this.#framer.between;
    if (isNew) {
      if (this.#answer || !this.#mayBegin()) {
        this.#keep(chunk);
        return;
      }
      this.#served = false;
    }
    const taken = this.#framer.advance(chunk);
    const { doubt } = this.#framer;
    if (doubt) {
      this.#means.refuse(doubt);
      return;
    }
    if (taken === 0) {
      this.#crumb = chunk;
      return;
    }
    const message = taken === chunk.length ? chunk : chunk.subarray(0, taken);
    this.#unreadBytes = 0;
    if (!isNew && this.#framer.between && !this.#means.admission.tryAdmit(this.#trusted)) this.#holdBack(message);
    else this.#hand(message);
    if (taken < chunk.length) this.#keep(chunk.subarray(taken));
    else this.#hold();
  }

  #hand(message: Buffer): void {
    this.#means.admission.time(this.#trusted, () => {
      for (const parser of this.#parsers) parser.call(this.socket, message);
    });
    // The parser has copied what it needs: tokens and key shares are not left in freed memory.
    discard(message);
    // All of it has come in: the client is not waited for any more.
    if (this.#framer.between && this.#answer && !this.#answer.writableEnded) this.#means.place.work();
  }

  /** Nothing more is read until the parser has had it. */
  #holdBack(message: Buffer): void {
    const { socket } = this;
    this.#holdsBack = true;
    socket.pause();
    this.#means.admission.enqueue(this.#trusted, this.#means.place.household, () => {
      this.#holdsBack = false;
      if (socket.destroyed || socket.writableEnded) {
        discard(message);
        return;
      }
      this.#hand(message);
      if (this.#unreadBytes === 0) socket.resume();
      // What came behind it waits for the answer, which may have been given before all had come.
      else if (!this.#answer) this.#queue();
    });
  }

  /** Counts what the connection has sent and nobody has answered yet; bodies count for themselves. */
  #hold(): void {
    if (this.#leave) return;
    const { backlog } = this.#means;
    const isOver = this.#framer.between && !this.#answer;
    const unreadBytes = this.#heldWhileMute ? UNREAD_BYTES : this.#unreadBytes;
    const bytes = unreadBytes + (isOver ? 0 : this.#framer.fieldBytes * COPIES_OF_HEAD);
    if (bytes !== backlog.bytes) backlog.change(bytes);
  }

  #mayBegin(): boolean {
    if (this.#line === 'waits') return false;
    const called = this.#line === 'called';
    this.#line = 'none';
    return called || this.#means.admission.tryAdmit(this.#trusted);
  }

  /** Puts bytes back that come too early. */
  #keep(rest: Buffer): void {
    const { socket } = this;
    if (socket.destroyed) return;
    socket.pause();
    socket.unshift(rest);
    this.#unreadBytes = UNREAD_BYTES;
    this.#hold();
    if (!this.#answer) this.#queue();
  }

  #queue(): void {
    if (this.#line === 'waits' || this.#holdsBack) return;
    this.#line = 'waits';
    this.#means.admission.enqueue(this.#trusted, this.#means.place.household, () => {
      this.#line = 'called';
      this.socket.resume();
    });
  }
}
