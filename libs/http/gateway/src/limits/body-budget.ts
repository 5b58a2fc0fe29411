import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { FairRoom } from '@coffer/kernel';
import type { Place } from '@coffer/kernel';
import { AbandonedRequests } from './abandoned-requests.ts';
import type { AbandonedLimits } from './abandoned-requests.ts';

/** How many bytes a node holds for clients: requests that are not answered yet, and answers that are not taken yet. */
const BYTES_MAX = 256 * 1024 * 1024;
/**
 * Clients that hold no more than this are not counted: the number of connections bounds them. So small requests always
 * get through.
 */
export const SMALL_BYTES = 16 * 1024;

/**
 * The bytes that a node holds for its clients, together. Each message is bounded by its listener; without a bound on
 * the sum, a flood of connections would still fill the memory. When it is full, the one gives way that its client has
 * kept waiting for longest, of the address that has the most; strangers first. What is being worked on stays.
 */
export class BodyBudget {
  /** What is still held for clients that are gone. */
  readonly abandoned: AbandonedRequests;
  readonly #room: FairRoom;
  readonly #trusted = new WeakSet<Socket>();

  constructor(bytesMax = BYTES_MAX, abandoned?: AbandonedLimits) {
    this.abandoned = new AbandonedRequests(abandoned);
    this.#room = new FairRoom(bytesMax);
  }

  get bytes(): number {
    return this.#room.used;
  }

  /**
   * For one body; what it takes is given back when the request's answer is sent or its client gone.
   *
   * @param giveWay drops the body; called at most once
   */
  body(response: ServerResponse, giveWay: () => void): Holding {
    const holding = new Holding(this.#room, this.#trusted, response.req.socket, giveWay);
    response.once('close', () => holding.leave());
    return holding;
  }

  /** Counts an answer until it is taken; who does not take it loses it where others need the room. */
  answer(response: ServerResponse, bytes: number): void {
    if (bytes > SMALL_BYTES) this.body(response, () => response.destroy()).change(bytes);
  }

  /** For what a connection has sent beside bodies: heads, and what is no request yet. */
  backlog(socket: Socket): Holding {
    return new Holding(this.#room, this.#trusted, socket, () => socket.destroy());
  }
}

/** What one message, or the beginning of one, has of the budget. */
export class Holding {
  readonly #room: FairRoom;
  readonly #trusted: WeakSet<Socket>;
  readonly #socket: Socket;
  readonly #giveWay: () => void;
  #bytes = 0;
  #place: Place | undefined;
  #gone = false;

  /** @param trusted connections that have shown a good token */
  constructor(room: FairRoom, trusted: WeakSet<Socket>, socket: Socket, giveWay: () => void) {
    this.#room = room;
    this.#trusted = trusted;
    this.#socket = socket;
    this.#giveWay = giveWay;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Holds so many bytes from now on. */
  change(bytes: number): void {
    if (this.#gone) return;
    const more = bytes - this.#bytes;
    this.#bytes = bytes;
    if (bytes <= SMALL_BYTES) {
      this.#place?.leave();
      this.#place = undefined;
      return;
    }
    const isNew = this.#place === undefined;
    this.#place ??= this.#room.enter(this.#socket.remoteAddress ?? '', () => {
      this.#gone = true;
      this.#giveWay();
    });
    if (this.#trusted.has(this.#socket)) this.#place.trust();
    this.#place.take(isNew ? bytes : more);
  }

  /** Its connection has shown a good token. That counts for all that the connection holds from now on, too. */
  trust(): void {
    this.#trusted.add(this.#socket);
    this.#place?.trust();
  }

  /** The client is not waited for any more: what it sent is worked on. */
  work(): void {
    this.#place?.work();
  }

  leave(): void {
    this.#gone = true;
    this.#place?.leave();
  }
}
