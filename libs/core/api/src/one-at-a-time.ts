import type { Clock } from '@coffer/kernel';
import { WaitingLine } from './waiting-line.ts';
import type { Client } from './waiting-line.ts';

/** Not long: others may wait for what the waiting request has read. */
const LIMITS = { lengthMax: 100, waitMsMax: 10_000 };

/** Work of which a node does one piece at a time, since each takes much of it. Clients take turns. */
export class OneAtATime {
  readonly #line: WaitingLine<undefined>;
  #isTaken = false;

  /** @param tooMany what a client is told that cannot wait */
  constructor(tooMany: string, clock: Clock) {
    this.#line = new WaitingLine(LIMITS, tooMany, clock);
  }

  /** @throws what `work` throws; RequestError 503 where too many wait, 504 where the client went away */
  async take<T>(client: Client, work: () => Promise<T>): Promise<T> {
    if (this.#isTaken) await this.#line.wait(undefined, client);
    this.#isTaken = true;
    try {
      return await work();
    } finally {
      this.#isTaken = this.#line.give(undefined);
    }
  }
}
