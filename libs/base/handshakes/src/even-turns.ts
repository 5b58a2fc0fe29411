import { FairQueue } from '@coffer/kernel';
import type { HandshakeTurns } from './handshakes.ts';

/** Handshakes that are begun in one turn of the event loop: each may take milliseconds. */
const BEGUN_MAX = 2;

/** A few handshakes in each turn of the event loop, of all addresses alike. */
export class EvenTurns implements HandshakeTurns {
  /** As long as there are connections. */
  readonly #waiting = new FairQueue<() => void>(Number.POSITIVE_INFINITY);
  #scheduled = false;

  waitForHandshake(address: string, go: () => void): () => void {
    this.#waiting.push(address, go);
    this.#schedule();
    return () => this.#waiting.remove(address, go);
  }

  #schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    setImmediate(() => {
      this.#scheduled = false;
      for (let begun = 0; begun < BEGUN_MAX; begun++) this.#waiting.shift()?.();
      if (this.#waiting.length > 0) this.#schedule();
    });
  }
}
