import type { Socket } from 'node:net';
import type { Turnstile } from '../turnstile.ts';
import type { RelayedSocket } from './relayed-socket.ts';

/** What reader threads do for one listener. */
export interface Relief {
  /** Whether threads are there whatever the load is, and take their share of all new connections. */
  readonly isStanding: boolean;
  /** Whether a thread would take a connection of the main one now. Threads may begin by this question. */
  isWanted(): boolean;
  /**
   * Gives a connection to the thread that has the fewest, and ends the socket. Nothing of it may wait in the socket.
   *
   * @returns what stands for it from now on; undefined: it stays
   */
  take(socket: Socket): RelayedSocket | undefined;
}

/** What `Moves` needs of its listener. */
export interface MovesHooks {
  readonly isSecure: boolean;
  readonly isAudited: () => boolean;
  /** Serves a connection on which HTTP comes next, in the place of `former`. */
  readonly enter: (socket: RelayedSocket, former: Socket) => void;
}

/** Known answers after which a connection asks for a thread. To move a plain one costs as much as ten of them. */
const REPEATS = 32;
/** Those after which one with TLS is sent away. Its keys cannot move, so that costs a handshake. */
const SECURE_REPEATS = 1024;
/** A request that comes the whole way takes back so much: it costs more by a thread. */
const WHOLE_WEIGHT = 4;

/** Decides which connections of a listener go to reader threads (docs/design/front.md#reader-threads). */
export class Moves {
  /** Undefined: there are no threads for this listener. */
  relief: Relief | undefined;
  readonly #hooks: MovesHooks;

  constructor(hooks: MovesHooks) {
    this.#hooks = hooks;
  }

  /** @returns the socket by which a new connection is served */
  deal(socket: Socket): Socket {
    const { relief } = this;
    // A thread gains nothing on a plain write. With TLS it takes the cipher off the main thread.
    const mayGo = relief && (relief.isStanding || this.#hooks.isSecure);
    return (mayGo ? relief.take(socket) : undefined) ?? socket;
  }

  /** @returns gets each request of a connection that the main thread has */
  watch(socket: Socket): RepeatWatch {
    const { isSecure, isAudited } = this.#hooks;
    let repeats = 0;
    const watch = {
      isLeaving: false,
      whole: (): void => void (repeats = Math.max(0, repeats - WHOLE_WEIGHT)),
      repeated: (turnstile: Turnstile): void => {
        if (++repeats % REPEATS !== 0) return;
        // A thread would ask the main one for each answer, which costs more than a plain socket.
        if (!isSecure && isAudited()) return;
        if (!this.relief?.isWanted()) return;
        if (isSecure) watch.isLeaving = repeats >= SECURE_REPEATS;
        else socket.prependOnceListener('data', (piece: Buffer) => this.#move(turnstile, piece));
      },
    };
    return watch;
  }

  /** With the first piece of its next request: so it is a new connection for all, and never one that is silent. */
  #move({ socket, isClear }: Turnstile, piece: Buffer): void {
    if (!isClear || socket.readableLength > 0 || socket.writableLength > 0 || socket.writableEnded) return;
    const relayed = this.relief?.take(socket);
    if (!relayed) return;
    // A copy: the former turnstile overwrites the piece.
    relayed.unshift(Buffer.from(piece));
    this.#hooks.enter(relayed, socket);
  }
}

/** Counts the known answers of one connection. */
export interface RepeatWatch {
  /** Its next answer is to be its last: the client's next connection goes to a thread. */
  readonly isLeaving: boolean;
  /** It has got a known answer. */
  repeated(turnstile: Turnstile): void;
  /** A request comes the whole way. */
  whole(): void;
}
