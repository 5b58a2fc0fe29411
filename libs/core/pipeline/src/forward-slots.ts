import type { Clock, Random } from '@coffer/kernel';
import type { ForwardSlot } from '@coffer/sdk';

/** Places of a node. What the cluster remembers of its requests is bounded by them. */
const PLACES_MAX = 4096;
/** A place whose request may still be served is left alone for so long, in milliseconds: the next one would wait. */
const REST_MS = 10_000;
const SESSION_BYTES = 32;

interface Resting {
  readonly place: number;
  /** By the monotonic clock. */
  readonly untilMs: number;
}

/** Gives requests that this node forwards what the active node knows them by, should they be sent again. */
export class ForwardSlots {
  readonly #node: string;
  readonly #clock: Clock;
  readonly #session: string;
  readonly #free: number[] = [];
  readonly #resting: Resting[] = [];
  #places = 0;
  #number = 0;

  /** @param node id of this node */
  constructor(node: string, clock: Clock, random: Random) {
    this.#node = node;
    this.#clock = clock;
    this.#session = Buffer.from(random.bytes(SESSION_BYTES)).toString('base64url');
  }

  /** @returns undefined where all places are taken: such a request is sent once */
  take(siteId?: string): ForwardSlot | undefined {
    const place = this.#free.pop() ?? this.#rested() ?? (this.#places < PLACES_MAX ? this.#places++ : undefined);
    if (place === undefined) return undefined;
    const node = siteId === undefined ? this.#node : `${siteId}:${this.#node}`;
    return { node, place, session: this.#session, number: ++this.#number };
  }

  /** @param isOver whether no node serves the request any more, as far as this one knows */
  give({ place }: ForwardSlot, isOver: boolean): void {
    if (isOver) this.#free.push(place);
    else this.#resting.push({ place, untilMs: this.#clock.monotonicMs() + REST_MS });
  }

  #rested(): number | undefined {
    const [first] = this.#resting;
    if (first === undefined || first.untilMs > this.#clock.monotonicMs()) return undefined;
    this.#resting.shift();
    return first.place;
  }
}
