import type { Socket } from 'node:net';
import { FairRoom, LONGEST_TIMER_MS, clientNetwork } from '@coffer/kernel';
import type { Place } from '@coffer/kernel';
import { hasKeyShares, readHello, serverNameIn } from './client-hello.ts';
import { connectionName } from './connection-name.ts';

/** Handshakes in flight. All of them may finish in one event loop iteration. */
const UNDER_WAY_MAX = 1024;
/** One of TLS 1.2 counts as several: its key exchange is still to come. */
const TLS_1_2_WEIGHT = 4;

/** A fatal alert that says `unrecognized_name` (RFC 8446, section 6.2). */
const UNKNOWN_NAME = Buffer.from([21, 3, 3, 0, 2, 2, 112]);

/** Decides when the handshake of each connection begins. */
export interface HandshakeTurns {
  /**
   * Calls `go` when a handshake of the address may begin, in a later turn of the loop.
   *
   * @returns takes it out of the line; does nothing once it has begun
   */
  waitForHandshake(address: string, go: () => void): () => void;
}

const HTTP_METHOD = /^(GET|HEAD|POST|PUT|PATCH|DELETE|LIST|SCAN|OPTIONS|CONNECT) /;
/** As Go's servers say it: programs look for this text. */
const HTTP_TO_HTTPS =
  'HTTP/1.0 400 Bad Request\r\nConnection: close\r\n\r\nClient sent an HTTP request to an HTTPS server.\n';

/** Ends a connection that does not begin with a handshake; who speaks HTTP is told what is wrong. */
function refuse(socket: Socket, begun: Buffer): void {
  if (HTTP_METHOD.test(begun.toString('latin1', 0, 8))) socket.end(HTTP_TO_HTTPS, () => socket.destroy());
  else socket.destroy();
}

/**
 * Stands between accepted connections and a TLS server. A handshake costs the server a signature, and a client next to
 * nothing: it can send one recorded hello on thousands of connections. So each hello waits here for its turn of the
 * event loop. What comes after it goes straight to the server; so few handshakes are under way, and the one that has
 * been waited for longest gives way to the next.
 */
export class Handshakes {
  readonly #serve: (socket: Socket, serverName: string | undefined) => void;
  readonly #turns: HandshakeTurns;
  readonly #helloTimeoutMs: number;
  readonly #admits: (serverName: string | undefined, remoteAddress: string) => boolean;
  readonly #underWay = new FairRoom(UNDER_WAY_MAX);
  readonly #places = new Map<string, Place>();

  /**
   * @param serve gives a connection to the TLS server, which reads the hello again
   * @param helloTimeoutMs milliseconds for the first message to arrive
   * @param admits whether there is a handshake for who asks for this name; others are told that it is unknown
   */
  constructor(
    serve: (socket: Socket, serverName: string | undefined) => void,
    turns: HandshakeTurns,
    helloTimeoutMs: number,
    admits: (serverName: string | undefined, remoteAddress: string) => boolean = () => true,
  ) {
    this.#serve = serve;
    this.#turns = turns;
    this.#helloTimeoutMs = Math.min(helloTimeoutMs, LONGEST_TIMER_MS);
    this.#admits = admits;
  }

  /** Takes a connection on which nothing was read but what it was given back. */
  accept(socket: Socket): void {
    let held: Buffer = Buffer.alloc(0);
    let cancelTurn: (() => void) | undefined;
    const drop = (): void => void socket.destroy();
    const timer = setTimeout(drop, this.#helloTimeoutMs);
    const stop = (): void => {
      clearTimeout(timer);
      cancelTurn?.();
    };
    const begin = (): void => {
      socket.off('data', read).off('end', drop).off('error', drop).off('close', stop);
      this.#begin(socket, held);
    };
    const read = (chunk: Buffer): void => {
      held = held.length === 0 ? chunk : Buffer.concat([held, chunk]);
      const hello = readHello(held);
      if (hello === 'malformed') refuse(socket, held);
      else if (hello === 'whole' && !cancelTurn) {
        clearTimeout(timer);
        if (!this.#admits(serverNameIn(held), socket.remoteAddress ?? '')) {
          socket.end(UNKNOWN_NAME, drop);
          return;
        }
        cancelTurn = this.#turns.waitForHandshake(clientNetwork(socket.remoteAddress ?? ''), begin);
      }
    };
    socket.on('data', read).once('end', drop).once('error', drop).once('close', stop);
    socket.resume();
  }

  /** The handshake is over. @param secured has the address that a PROXY header told */
  finish(secured: Socket): void {
    this.#places.get(connectionName(secured))?.leave();
  }

  #begin(socket: Socket, hello: Buffer): void {
    const name = connectionName(socket);
    const place = this.#underWay.enter(socket.remoteAddress ?? '', () => socket.destroy());
    this.#places.set(name, place);
    socket.once('close', () => {
      this.#places.delete(name);
      place.leave();
    });
    place.take(hasKeyShares(hello) ? 1 : TLS_1_2_WEIGHT);
    socket.pause();
    socket.unshift(hello);
    this.#serve(socket, serverNameIn(hello));
  }
}
