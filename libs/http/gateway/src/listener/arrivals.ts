import type { Socket } from 'node:net';
import { connectionName } from '@coffer/handshakes';
import type { FairRoom, Place } from '@coffer/kernel';

/** A TCP connection and its place among all that the node has. */
export class Arrival {
  readonly #room: FairRoom;
  readonly #socket: Socket;
  #place: Place;

  constructor(room: FairRoom, socket: Socket) {
    this.#room = room;
    this.#socket = socket;
    this.#place = this.#enter(socket.remoteAddress);
    this.#place.take(1);
    socket.once('close', () => this.#place.leave());
  }

  get place(): Place {
    return this.#place;
  }

  /** @param address the client's own, where a proxy told it */
  belongsTo(address: string | undefined): void {
    const former = this.#place;
    this.#place = this.#enter(address);
    former.leave();
    this.#place.take(1);
  }

  #enter(address: string | undefined): Place {
    return this.#room.enter(address ?? '', () => this.#socket.destroy());
  }
}

/**
 * The TCP connections of a listener, from the moment when they are accepted: those that have not finished a handshake
 * or a PROXY header take a descriptor, too.
 */
export class Arrivals {
  readonly #room: FairRoom;
  readonly #secured: boolean;
  readonly #sockets = new Set<Socket>();
  /** A socket with TLS wraps the accepted one, and shares its name; a plain one is the accepted one. */
  readonly #byIdentity = new Map<Socket | string, Arrival>();

  /** @param secured whether HTTP comes in by sockets with TLS */
  constructor(room: FairRoom, secured: boolean) {
    this.#room = room;
    this.#secured = secured;
  }

  accept(socket: Socket): void {
    const identity = this.#identityOf(socket);
    const arrival = new Arrival(this.#room, socket);
    this.#sockets.add(socket);
    this.#byIdentity.set(identity, arrival);
    socket.once('close', () => {
      this.#sockets.delete(socket);
      this.#byIdentity.delete(identity);
    });
  }

  /** How the socket that HTTP comes by was accepted; undefined if it is closed by now. */
  of(socket: Socket): Arrival | undefined {
    return this.#byIdentity.get(this.#identityOf(socket));
  }

  destroyAll(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  #identityOf(socket: Socket): Socket | string {
    return this.#secured ? connectionName(socket) : socket;
  }
}
