import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { FairRoom } from '@coffer/kernel';
import type { Place } from '@coffer/kernel';
import { AbandonedRequests } from './abandoned-requests.ts';
import type { AbandonedLimits } from './abandoned-requests.ts';

/** How many bytes a node holds for clients: pending requests and unread responses. */
const BYTES_MAX = 256 * 1024 * 1024;
/**
 * Clients that hold no more than this are not counted: the number of connections bounds them. So small requests always
 * get through.
 */
export const SMALL_BYTES = 16 * 1024;

/**
 * The bytes that a node holds for its clients, together. Each message is bounded by its listener; without a bound on
 * the sum, a flood of connections would still fill the memory. When it is full, the longest-stalled message of the
 * address that holds the most is evicted, unauthenticated ones first. Requests that are being served stay.
 */
export class BodyBudget {
  /** What is still held for clients that are gone. */
  readonly abandoned: AbandonedRequests;
  readonly #capacity: FairRoom;
  readonly #trusted = new WeakSet<Socket>();

  constructor(bytesMax = BYTES_MAX, abandoned?: AbandonedLimits) {
    this.abandoned = new AbandonedRequests(abandoned);
    this.#capacity = new FairRoom(bytesMax);
  }

  get bytes(): number {
    return this.#capacity.used;
  }

  /**
   * For one body; what it takes is given back when the response is sent or its client gone.
   *
   * @param onEvict drops the body; called at most once
   */
  body(response: ServerResponse, onEvict: () => void): Reservation {
    const reservation = new Reservation(this.#capacity, this.#trusted, response.req.socket, onEvict);
    response.once('close', () => reservation.release());
    return reservation;
  }

  /** Counts a response until the client has read it. It may be evicted meanwhile. */
  trackResponse(response: ServerResponse, bytes: number): void {
    if (bytes > SMALL_BYTES) this.body(response, () => response.destroy()).resize(bytes);
  }

  /** For what a connection has sent beside bodies: heads, and what is no request yet. */
  backlog(socket: Socket): Reservation {
    return new Reservation(this.#capacity, this.#trusted, socket, () => socket.destroy());
  }
}

/** What one message, or the beginning of one, has of the budget. */
export class Reservation {
  readonly #capacity: FairRoom;
  readonly #trusted: WeakSet<Socket>;
  readonly #socket: Socket;
  readonly #onEvict: () => void;
  #bytes = 0;
  #place: Place | undefined;
  #isReleased = false;

  /** @param trusted connections that have shown a good token */
  constructor(capacity: FairRoom, trusted: WeakSet<Socket>, socket: Socket, onEvict: () => void) {
    this.#capacity = capacity;
    this.#trusted = trusted;
    this.#socket = socket;
    this.#onEvict = onEvict;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Holds so many bytes from now on. */
  resize(bytes: number): void {
    if (this.#isReleased) return;
    const more = bytes - this.#bytes;
    this.#bytes = bytes;
    if (bytes <= SMALL_BYTES) {
      this.#place?.leave();
      this.#place = undefined;
      return;
    }
    const isNew = this.#place === undefined;
    this.#place ??= this.#capacity.enter(this.#socket.remoteAddress ?? '', () => {
      this.#isReleased = true;
      this.#onEvict();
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

  release(): void {
    this.#isReleased = true;
    this.#place?.leave();
  }
}
