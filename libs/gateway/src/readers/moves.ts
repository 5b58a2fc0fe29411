import type { Socket } from 'node:net';
import type { Licensable } from '@coffer/core-pipeline';
import type { Turnstile } from '../turnstile.ts';
import type { RelayedSocket } from './relayed-socket.ts';

/** What a connection does again and again. */
export type Habit = 'reads' | 'writes';

/** What reader threads do for one listener. */
export interface Relief {
  /** Whether threads are there whatever the load is, and take their share of all new connections. */
  readonly isStanding: boolean;
  /** Whether they draft writes. */
  readonly drafts: boolean;
  /** Whether a thread would take a connection of the main one now. Threads may begin by this question. */
  isWanted(habit: Habit): boolean;
  /**
   * Gives a connection to the thread that has the fewest, and ends the socket. Nothing of it may wait in the socket.
   *
   * @param habit left out: nobody knows it yet
   * @returns what stands for it from now on; undefined: it stays
   */
  take(socket: Socket, habit?: Habit): RelayedSocket | undefined;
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
/** Writes in a row after which it does for the first time. */
const WRITES = 4;
/** Those after which one with TLS is sent away. Its keys cannot move, so that costs a handshake. */
const SECURE_REPEATS = 1024;
/** A request that comes the whole way takes back so much: it costs more by a thread. */
const WHOLE_WEIGHT = 4;

/** Decides which connections of a listener go to reader threads (docs/design/front.md#reader-threads). */
export class Moves {
  /** Undefined: there are no threads for this listener. */
  relief: Relief | undefined;
  readonly #hooks: MovesHooks;
  /** Writers with TLS that were sent away, and are expected back. */
  #awaitedWriters = 0;

  constructor(hooks: MovesHooks) {
    this.#hooks = hooks;
  }

  /** @returns the socket by which a new connection is served */
  deal(socket: Socket): Socket {
    const { relief } = this;
    // Its habit is not known yet. With TLS a thread takes the cipher off the main one in any case.
    const mayGo = relief && (relief.isStanding || this.#hooks.isSecure);
    // Otherwise the main thread would take them back as its share.
    const habit = this.#awaitedWriters > 0 ? 'writes' : undefined;
    if (habit) this.#awaitedWriters -= 1;
    return (mayGo ? relief.take(socket, habit) : undefined) ?? socket;
  }

  /** @returns gets each request of a connection that the main thread has */
  watch(socket: Socket): RepeatWatch {
    const { isSecure, isAudited } = this.#hooks;
    let repeats = 0;
    // Writes in a row, with the latest request and before it.
    let [writes, writesBefore] = [0, 0];
    const ask = (turnstile: Turnstile, habit: Habit, count: number): void => {
      if (!this.relief?.isWanted(habit)) return;
      if (!isSecure) socket.prependOnceListener('data', (piece: Buffer) => this.#move(turnstile, piece, habit));
      else if (count >= SECURE_REPEATS) {
        watch.isLeaving = true;
        if (habit === 'writes') this.#awaitedWriters += 1;
      }
    };
    const watch = {
      isLeaving: false,
      whole: (): void => {
        repeats = Math.max(0, repeats - WHOLE_WEIGHT);
        [writes, writesBefore] = [0, writes];
      },
      repeated: (turnstile: Turnstile): void => {
        // A thread would ask the main one for each answer, which costs more than a plain socket.
        if (++repeats % REPEATS === 0 && (isSecure || !isAudited())) ask(turnstile, 'reads', repeats);
      },
      wrote: (turnstile: Turnstile, makeLicence: Licensable['makeLicence']): void => {
        writes = writesBefore + 1;
        if ((writes === WRITES || writes % REPEATS === 0) && makeLicence()) ask(turnstile, 'writes', writes);
      },
    };
    return watch;
  }

  /** With the first piece of its next request: so it is a new connection for all, and never one that is silent. */
  #move({ socket, isClear }: Turnstile, piece: Buffer, habit: Habit): void {
    if (!isClear || socket.readableLength > 0 || socket.writableLength > 0 || socket.writableEnded) return;
    const relayed = this.relief?.take(socket, habit);
    if (!relayed) return;
    // A copy: the former turnstile overwrites the piece.
    relayed.unshift(Buffer.from(piece));
    this.#hooks.enter(relayed, socket);
  }
}

/** Counts the known answers and the writes of one connection. */
export interface RepeatWatch {
  /** Its next answer is to be its last: the client's next connection goes to a thread. */
  readonly isLeaving: boolean;
  /** It has got a known answer. */
  repeated(turnstile: Turnstile): void;
  /** It was a write that a thread might draft: called only where threads do. */
  wrote(turnstile: Turnstile, makeLicence: Licensable['makeLicence']): void;
  /** A request comes the whole way. */
  whole(): void;
}
