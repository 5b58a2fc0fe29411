import { FairRoom } from '@coffer/kernel';
import type { Place } from '@coffer/kernel';

/** A connection that has not said who it is. */
export interface Visitor {
  readonly remoteAddress?: string | undefined;
  readonly remotePort?: number | undefined;
  destroy(): void;
}

/**
 * Connections to the cluster port that have not proved yet to be a node's. There is room for a bounded number: one more
 * turns out the oldest of the address that has the most (`FairRoom`), so that whoever floods the port turns out its
 * own, and a node, which proves itself within milliseconds, gets in all the same.
 */
export class PendingConnections {
  readonly #room: FairRoom;
  /** By address and port, which name a connection. */
  readonly #places = new Map<string, Place>();

  constructor(max: number) {
    this.#room = new FairRoom(max);
  }

  get count(): number {
    return this.#room.used;
  }

  arrive(visitor: Visitor): void {
    const { remoteAddress, remotePort } = visitor;
    // It is gone already.
    if (remoteAddress === undefined || remotePort === undefined) {
      visitor.destroy();
      return;
    }
    this.leave(remoteAddress, remotePort);
    const place = this.#room.enter(remoteAddress, () => {
      this.#places.delete(nameOf(remoteAddress, remotePort));
      visitor.destroy();
    });
    this.#places.set(nameOf(remoteAddress, remotePort), place);
    place.take(1);
  }

  /** It came in, or closed; does nothing the second time. */
  leave(remoteAddress: string, remotePort: number): void {
    const name = nameOf(remoteAddress, remotePort);
    this.#places.get(name)?.leave();
    this.#places.delete(name);
  }
}

const nameOf = (address: string, port: number): string => `${address} ${String(port)}`;
