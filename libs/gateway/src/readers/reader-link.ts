import type { Socket } from 'node:net';
import { assert, whenReady } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import type { MountReads } from '../free-answers.ts';
import { Lessons } from './lessons.ts';
import type { Taught } from './lessons.ts';
import type { Ends, FromReader, Instructions, TlsSettings, ToReader } from './messages.ts';
import { RelayedSocket } from './relayed-socket.ts';

/** A listener, as far as connections of reader threads need it. */
export interface RelayTarget {
  /** Takes a connection of which nothing was read. */
  accept(socket: Socket): void;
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

/** The main thread's side of a reader thread: its connections, and what it was taught. */
export class ReaderLink {
  readonly #post: (instructions: Instructions) => void;
  readonly #targets: readonly RelayTarget[];
  readonly #sockets = new Map<number, RelayedSocket>();
  readonly #targetOf = new WeakMap<Socket, RelayTarget>();
  readonly #lessons = new Lessons();
  #messages: ToReader[] = [];
  #next = false;
  #hears = false;
  #isRetired = false;
  #scheduled = false;

  /** @param targets in the order in which the thread was told where to listen */
  constructor(targets: readonly RelayTarget[], post: (instructions: Instructions) => void) {
    this.#targets = targets;
    this.#post = post;
  }

  /** How many connections the thread has. */
  get count(): number {
    return this.#sockets.size;
  }

  hear(messages: readonly FromReader[]): void {
    this.#hears = true;
    for (const message of messages) this.#take(message);
    this.#hears = false;
    this.#next = true;
    this.#sendSoon();
  }

  /** No new connections, and no answers by the thread itself. Clients are sent away with their next answer. */
  retire(): void {
    this.#isRetired = true;
    this.#lessons.clear();
    for (const socket of this.#sockets.values()) socket.isLeaving = true;
    this.#tell(['retire']);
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
    for (const socket of this.#sockets.values()) socket.destroy();
  }

  #take(message: FromReader): void {
    if (message[0] === 'newest') {
      void whenReady(this.#targets[0]?.mayGiveFree() ?? false, (mayGive) => this.#tell(['newest', mayGive]));
      return;
    }
    if (message[0] === 'answered') {
      this.#noteFree(message[1], message[2]);
      return;
    }
    const [kind, id] = message;
    if (kind === 'opened') {
      const [, , listener, ends] = message;
      this.#open(id, listener, ends);
      return;
    }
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

  #open(id: number, listener: number, ends: Ends): void {
    const target = this.#targets[listener];
    assert(target !== undefined, 'a reader thread listens where it was told');
    const socket = new RelayedSocket(id, ends, {
      tell: (message) => this.#tell(message),
      teach: (taught, text) => {
        if (!this.#isRetired) this.#tell(['learn', ...this.#lessons.add(taught, text, listener)]);
      },
    });
    socket.isLeaving = this.#isRetired;
    this.#sockets.set(id, socket);
    this.#targetOf.set(socket, target);
    socket.once('close', () => this.#sockets.delete(id));
    target.accept(socket);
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
