import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { discard } from '@coffer/kernel';
import type { Place } from '@coffer/kernel';
import type { Reservation } from './body-budget.ts';
import type { ReadThrottle } from './read-throttle.ts';
import type { AdmissionScheduler } from './admission-scheduler.ts';
import { MessageFramer } from '@coffer/kernel/message-framer';
import type { Doubt } from '@coffer/kernel/message-framer';
import { isProbeRequest } from './health-probe.ts';

/** Serves one message. */
export type Serve = (message: IncomingMessage, response: ServerResponse) => void;

/** The other end of a connection, as far as it has shown itself. */
export interface Client {
  /** Whether a request on this connection had a good token. */
  readonly trusted: boolean;
  /** Keeps the connection when unauthenticated ones are evicted. */
  trust(): void;
}

/** Serves one message of a client. */
export type ServeClient = (message: IncomingMessage, response: ServerResponse, client: Client) => void;

/** What a connection needs of its listener. */
export interface ConnectionGateDeps {
  readonly admission: AdmissionScheduler;
  readonly readThrottle: ReadThrottle;
  /** The connection's place among all of the node. */
  readonly place: Place;
  /** For what it has sent: a request's head until it is answered, and bytes that are no request yet. */
  readonly backlog: Reservation;
  /** Rejects bytes that are no message, and ends the connection. */
  readonly refuse: (doubt: Doubt) => void;
}

/**
 * A head is kept as bytes, as the parser's text, as URL and headers, and as the path, whose letters may take two bytes.
 */
const COPIES_OF_HEAD = 4;
/** What a socket that is not read buffers at most: two pieces of Node's size. */
const UNREAD_BYTES = 128 * 1024;
/** An unauthenticated client is not throttled up to this size: small requests get through. */
const SMALL_BYTES = 4096;

/**
 * Stands between a connection and Node's HTTP parser, and lets one message through at a time: the next one when the
 * last is answered and the loop has a turn for it. Until then the socket is not read, so that TCP makes the client
 * wait. So pipelined requests run one after the other (RFC 9112, 9.3.2: a read must see the write sent before it), and
 * a client that sends without end has no more here than what its socket buffers.
 */
export class ConnectionGate implements Client {
  readonly socket: Socket;
  readonly #deps: ConnectionGateDeps;
  readonly #onData = (chunk: Buffer): void => this.#arrived(chunk);
  /** The `data` listeners of Node's HTTP server. */
  readonly #parsers: readonly ((chunk: Buffer) => void)[];
  readonly #framer = new MessageFramer();
  /** The first letters of a message whose method is not all there yet. */
  #partialMethod: Buffer | undefined;
  /** The latest message has reached the parser, and the parser has handed it out. */
  #served = true;
  /** The response that is under way. */
  #response: ServerResponse | undefined;
  #closeUpgraded: (() => void) | undefined;
  #trusted = false;
  #admissionState: 'none' | 'queued' | 'admitted' = 'none';
  /** What the socket was given back, and holds until it is read again. */
  #unreadBytes = 0;
  /** The last piece of a message that came in several waits for a turn, since the work begins with it. */
  #defersLastChunk = false;
  /** Bytes that were charged to the read throttle: in all, and since it was last throttled. */
  #countedBytes = 0;
  #recentBytes = 0;
  /** The socket is not read until the read throttle opens. */
  #isThrottled = false;
  /** Its message asked for more all the same, and the socket holds that. */
  #bufferedWhileThrottled = false;

  /** @param socket one that an HTTP server has just begun to listen to */
  constructor(socket: Socket, deps: ConnectionGateDeps) {
    this.socket = socket;
    this.#deps = deps;
    this.#parsers = socket.listeners('data') as ((chunk: Buffer) => void)[];
    for (const parser of this.#parsers) socket.off('data', parser);
    // Node reads the connection below JavaScript until somebody else wants to hear it.
    socket.on('data', this.#onData);
  }

  get trusted(): boolean {
    return this.#trusted;
  }

  /** The address under which it takes turns with others. */
  get household(): string {
    return this.#deps.place.household;
  }

  trust(): void {
    if (!this.#trusted) {
      this.#deps.backlog.trust();
      this.#deps.admission.clientAuthenticated(this.household);
    }
    this.#trusted = true;
    this.#deps.place.trust();
    this.#unthrottle();
  }

  /**
   * The connection speaks something else than HTTP from now on, for as long as it takes: it keeps its place, and what
   * comes in is not read here.
   *
   * @param close ends it politely when the listener is about to close
   */
  upgrade(close: () => void): void {
    this.#closeUpgraded = close;
    this.#response = undefined;
    this.socket.off('data', this.#onData);
    this.working();
    // What its request says is kept for as long as it lasts.
    this.#deps.backlog.resize(this.#framer.fieldBytes * COPIES_OF_HEAD);
  }

  /** Asks the client to go elsewhere, where the connection speaks no HTTP any more. */
  drain(): void {
    this.#closeUpgraded?.();
  }

  get response(): ServerResponse | undefined {
    return this.#response;
  }

  /** Whether the client has sent something that waits for admission. */
  get isQueued(): boolean {
    return this.#admissionState === 'queued' || this.#defersLastChunk || this.#isThrottled;
  }

  /** Whether all that was asked here is answered, and nothing more is on its way as far as anybody knows. */
  get isIdle(): boolean {
    return this.#framer.between && this.#framer.fieldBytes > 0 && this.#served && !this.#response;
  }

  /**
   * A message that the parser has handed out.
   *
   * @returns false where the parser found more messages than there are: it is not to be served, and the connection is
   * gone
   */
  admit(response: ServerResponse): boolean {
    if (this.#served) {
      this.socket.destroy();
      return false;
    }
    this.#served = true;
    this.#response = response;
    return true;
  }

  /** All of the response is on its way. From now on the client is waited for again: it may not take it. */
  sending(): void {
    this.#deps.place.wait();
  }

  /** The client waits for the node: its connection is not evicted. */
  working(): void {
    this.#deps.place.work();
  }

  /** The response is taken, or its client gone. */
  responseClosed(): void {
    this.#response = undefined;
    this.#updateBacklog();
    if (this.socket.isPaused() && !(this.#isThrottled && this.#unreadBytes === 0)) this.#queue();
  }

  #arrived(piece: Buffer): void {
    if (!this.#trusted) this.#count();
    if (this.#isThrottled) {
      this.socket.pause();
      this.socket.unshift(piece);
      this.#bufferedWhileThrottled = true;
      this.#updateBacklog();
      return;
    }
    this.#take(piece);
    if (!this.#trusted && this.#recentBytes > SMALL_BYTES && !this.#deps.readThrottle.open) this.#throttle();
  }

  /** Charges the bytes read since the last call. */
  #count(): void {
    const { bytesRead } = this.socket;
    const bytes = bytesRead - this.#countedBytes;
    this.#countedBytes = bytesRead;
    this.#recentBytes += bytes;
    this.#deps.readThrottle.charge(bytes);
  }

  #throttle(): void {
    const { socket } = this;
    if (socket.destroyed || socket.writableEnded) return;
    this.#isThrottled = true;
    socket.pause();
    this.#deps.readThrottle.wait(this.#deps.place.household, () => this.#unthrottle());
  }

  #unthrottle(): void {
    if (!this.#isThrottled) return;
    this.#isThrottled = false;
    this.#bufferedWhileThrottled = false;
    this.#recentBytes = 0;
    this.#updateBacklog();
    // Otherwise it waits for a turn, or for its response.
    if (!this.#defersLastChunk && (this.#unreadBytes === 0 || this.#admissionState === 'admitted'))
      this.socket.resume();
  }

  #take(piece: Buffer): void {
    const { socket } = this;
    const chunk = this.#partialMethod ? Buffer.concat([this.#partialMethod, piece]) : piece;
    this.#partialMethod = undefined;
    // The last response was given: nothing more is heard.
    if (socket.writableEnded || socket.destroyed) {
      discard(chunk);
      return;
    }
    const isNew = this.#framer.between;
    if (isNew) {
      if (this.#response || !this.#mayBegin()) {
        this.#unshift(chunk);
        return;
      }
      this.#served = false;
    }
    const taken = this.#framer.advance(chunk);
    const { doubt } = this.#framer;
    if (doubt) {
      this.#deps.refuse(doubt);
      return;
    }
    if (taken === 0) {
      this.#partialMethod = chunk;
      return;
    }
    const message = taken === chunk.length ? chunk : chunk.subarray(0, taken);
    this.#unreadBytes = 0;
    if (!isNew && this.#framer.between && !this.#deps.admission.tryAdmit(this.#trusted)) this.#deferLastChunk(message);
    else this.#parse(message);
    if (taken < chunk.length) this.#unshift(chunk.subarray(taken));
    else this.#updateBacklog();
  }

  #parse(message: Buffer): void {
    this.#deps.admission.time(this.#trusted, () => {
      for (const parser of this.#parsers) parser.call(this.socket, message);
    });
    // The parser has copied what it needs: tokens and key shares are not left in freed memory.
    discard(message);
    // All of it has come in: the client is not waited for any more.
    if (this.#framer.between && this.#response && !this.#response.writableEnded) this.#deps.place.work();
  }

  /** Nothing more is read until the parser has had it. */
  #deferLastChunk(message: Buffer): void {
    const { socket } = this;
    this.#defersLastChunk = true;
    socket.pause();
    this.#deps.admission.enqueue(this.#trusted, this.#deps.place.household, () => {
      this.#defersLastChunk = false;
      if (socket.destroyed || socket.writableEnded) {
        discard(message);
        return;
      }
      this.#parse(message);
      if (this.#unreadBytes === 0) socket.resume();
      // What came behind it waits for the response, which may have been given before all had come.
      else if (!this.#response) this.#queue();
    });
  }

  /** Counts what the connection has sent and nobody has answered yet; bodies count for themselves. */
  #updateBacklog(): void {
    if (this.#closeUpgraded) return;
    const { backlog } = this.#deps;
    const isOver = this.#framer.between && !this.#response;
    const unreadBytes = this.#bufferedWhileThrottled ? UNREAD_BYTES : this.#unreadBytes;
    const bytes = unreadBytes + (isOver ? 0 : this.#framer.fieldBytes * COPIES_OF_HEAD);
    if (bytes !== backlog.bytes) backlog.resize(bytes);
  }

  #mayBegin(): boolean {
    if (this.#admissionState === 'queued') return false;
    const isAdmitted = this.#admissionState === 'admitted';
    this.#admissionState = 'none';
    return isAdmitted || this.#deps.admission.tryAdmit(this.#trusted);
  }

  /** Puts bytes back that come too early. */
  #unshift(rest: Buffer): void {
    const { socket } = this;
    if (socket.destroyed) return;
    socket.pause();
    socket.unshift(rest);
    this.#unreadBytes = UNREAD_BYTES;
    this.#updateBacklog();
    if (!this.#response) this.#queue(!this.#trusted && isProbeRequest(rest));
  }

  #queue(isProbe = false): void {
    if (this.#admissionState === 'queued' || this.#defersLastChunk) return;
    this.#admissionState = 'queued';
    const start = (): void => {
      this.#admissionState = 'admitted';
      this.socket.resume();
    };
    this.#deps.admission.enqueue(this.#trusted, this.household, start, isProbe);
  }
}
