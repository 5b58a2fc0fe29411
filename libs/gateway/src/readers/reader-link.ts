import type { Socket } from 'node:net';
import { assert, whenReady } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import type { MountReads } from '../free-answers.ts';
import { DraftLink } from './draft-link.ts';
import type { DraftedWrites } from './drafted-writes.ts';
import type { Handover } from './handover.ts';
import { Lessons } from './lessons.ts';
import type { Taught } from './lessons.ts';
import { awaitsNext } from './messages.ts';
import type { FromReader, Instructions, TlsSettings, ToReader } from './messages.ts';
import { RelayedSocket } from './relayed-socket.ts';

/** A listener, as far as connections of reader threads need it. */
export interface RelayTarget {
  readonly writes: DraftedWrites;
  /**
   * Does for a request what has to be done before it is answered as before.
   *
   * @returns the id of the request; undefined where it has to come the whole way
   */
  giveAgain(socket: Socket, taught: Taught): MaybePromise<string | undefined>;
  /** Whether something that came on the connection waits for its answer. */
  isBusy(socket: Socket): boolean;
  /** Whether answers that are free may be given again now; the same for all listeners of a node. */
  mayGiveFree(): MaybePromise<boolean>;
  /** A thread has answered on the connection without asking. */
  gaveFree(socket: Socket): void;
  /** As `gaveFree`, for what all listeners of a node have in common. */
  countFree(reads: readonly MountReads[]): void;
}

/** Connections that the main thread has ended and the reader thread has not: each still takes a descriptor. */
const CLOSING_MAX = 32;

/** The main thread's side of a reader thread: its connections, and what it was taught. */
export class ReaderLink {
  readonly #post: (instructions: Instructions) => void;
  readonly #targets: readonly RelayTarget[];
  readonly #handover: Handover;
  readonly #sockets = new Map<number, RelayedSocket>();
  readonly #targetOf = new WeakMap<Socket, RelayTarget>();
  readonly #lessons = new Lessons();
  readonly #drafts = new DraftLink(this.#sockets, (message) => this.#tell(message));
  #messages: ToReader[] = [];
  #next = false;
  #hears = false;
  #isReady = false;
  #isRetired = false;
  #connectionsSoFar = 0;
  #scheduled = false;

  /** @param targets in the order of the thread's doors */
  constructor(targets: readonly RelayTarget[], handover: Handover, post: (instructions: Instructions) => void) {
    this.#targets = targets;
    this.#handover = handover;
    this.#post = post;
  }

  /** How many connections the thread has. */
  get count(): number {
    return this.#sockets.size;
  }

  /** Whether the thread has started. */
  get isReady(): boolean {
    return this.#isReady;
  }

  /** Whether it takes another connection now. */
  get hasRoom(): boolean {
    return this.#isReady && !this.#isRetired && this.#handover.count - this.#sockets.size < CLOSING_MAX;
  }

  /** As `Relief.take`. @param listener by its number */
  take(own: Socket, listener: number): RelayedSocket | undefined {
    const target = this.#targets[listener];
    assert(target !== undefined, 'a reader thread knows each listener that it relieves');
    const id = ++this.#connectionsSoFar;
    const descriptor = this.#handover.give(id, own);
    if (descriptor === undefined) return undefined;
    this.#tell(['open', id, listener, descriptor]);
    const socket: RelayedSocket = new RelayedSocket(id, own, {
      tell: (message) => this.#tell(message),
      teach: (taught, text) => {
        if (!this.#isRetired) this.#tell(['learn', ...this.#lessons.add(taught, text, listener)]);
      },
      grant: (licence, head) => {
        if (!this.#isRetired)
          this.#drafts.grant({ licence, writes: target.writes, peer: socket.remoteAddress }, head, listener);
      },
      isRetired: () => this.#isRetired,
    });
    this.#sockets.set(id, socket);
    this.#targetOf.set(socket, target);
    socket.once('close', () => this.#sockets.delete(id));
    // The client notices nothing: a connection ends with its last descriptor.
    own.destroy();
    return socket;
  }

  hear(messages: readonly FromReader[]): void {
    this.#hears = true;
    for (const message of messages) this.#follow(message);
    this.#hears = false;
    this.#next ||= awaitsNext(messages);
    if (this.#next || this.#messages.length > 0) this.#sendSoon();
  }

  /** No new connections, and no answers by the thread itself. Clients are sent away with their next answer. */
  retire(): void {
    this.#isRetired = true;
    this.forget();
  }

  /** The state is gone that its answers were made from. The table of changes says so already: this frees them. */
  forget(): void {
    this.#lessons.clear();
    this.#drafts.forget();
    this.#tell(['forget']);
  }

  /** New certificates for new connections. */
  renew(listener: number, settings: TlsSettings): void {
    this.#tell(['renew', listener, settings]);
  }

  /** Ends connections on which nothing is asked. */
  closeResting(): void {
    for (const socket of this.#sockets.values()) if (!this.#targetOf.get(socket)?.isBusy(socket)) socket.destroy();
  }

  /** The thread is gone, and its connections with it. */
  close(): void {
    this.#handover.end();
    this.#drafts.forget();
    for (const socket of this.#sockets.values()) socket.destroy();
  }

  #follow(message: FromReader): void {
    if (message[0] === 'ready') {
      this.#isReady = true;
      return;
    }
    if (message[0] === 'newest') {
      void whenReady(this.#targets[0]?.mayGiveFree() ?? false, (mayGive) => this.#tell(['newest', mayGive]));
      return;
    }
    if (message[0] === 'answered') {
      this.#noteFree(message[1], message[2]);
      return;
    }
    if (message[0] === 'lacks' || message[0] === 'drafted') {
      this.#drafts.follow(message);
      return;
    }
    const [kind, id] = message;
    if (kind === 'closed') this.#handover.closed(id);
    const socket = this.#sockets.get(id);
    // It was ended here, and the thread has not heard of it yet.
    if (!socket) return;
    if (kind === 'heard') socket.heard(message[2]);
    else if (kind === 'secured') socket.secured(message[2]);
    else if (kind === 'asked') this.#answer(id, socket, message[2]);
    else if (kind === 'silent') socket.fellSilent(message[2]);
    else if (kind === 'taken') socket.taken();
    else if (kind === 'ended') socket.ended();
    else socket.destroy();
  }

  #noteFree(reads: readonly MountReads[], connections: readonly number[]): void {
    for (const id of connections) {
      const socket = this.#sockets.get(id);
      if (socket) this.#targetOf.get(socket)?.gaveFree(socket);
    }
    this.#targets[0]?.countFree(reads);
  }

  #answer(id: number, socket: RelayedSocket, answer: number): void {
    const taught = this.#lessons.get(answer);
    void whenReady(taught && this.#targetOf.get(socket)?.giveAgain(socket, taught), (requestId) =>
      this.#tell(requestId === undefined ? ['whole', id] : ['again', id, requestId]),
    );
  }

  #tell(message: ToReader): void {
    this.#messages.push(message);
    if (!this.#hears) this.#sendSoon();
  }

  /** With all that streams do behind what was heard, such as asking for more. */
  #sendSoon(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    process.nextTick(() => {
      this.#scheduled = false;
      const [messages, next] = [this.#messages, this.#next];
      this.#messages = [];
      this.#next = false;
      this.#post({ messages, next });
    });
  }
}
