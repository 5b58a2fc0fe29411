import type { Log, MaybePromise, Random } from '@coffer/kernel';
import type { AppliedBatch, ParsingBackend, Transaction } from '@coffer/storage';
import { parseEvent } from './event-record.ts';
import type { EventRecord } from './event-record.ts';

const PLACES = 'core/events/live/';
/** An event is written over by the one that comes so many later; until then each node has read it. */
const PLACE_COUNT = 4096;

export interface EventLogDeps {
  readonly backend: Pick<ParsingBackend, 'getParsed'>;
  readonly random: Pick<Random, 'bytes'>;
  readonly log: Log;
  /** Tells what this node hears of, in the order in which it took effect. */
  readonly heard: (event: EventRecord, index: number) => MaybePromise<void>;
  /** This node was so late that events were written over. */
  readonly missed: (count: number) => void;
}

/**
 * The way of events to all nodes: they lie in the store, in the batch of what they are about, in places that are used
 * again and again. So each node hears of them as it applies the batch.
 */
export class EventLog {
  readonly #deps: EventLogDeps;
  /** Another node that led may have used any of the places. */
  #next: number;
  /** Places that are to be read, with the index of their batch. */
  readonly #unread = new Map<string, number>();
  #reading = false;

  constructor(deps: EventLogDeps) {
    this.#deps = deps;
    const [high = 0, low = 0] = deps.random.bytes(2);
    this.#next = (high << 8) | low;
  }

  write(tx: Transaction, event: Uint8Array): void {
    this.#next = (this.#next + 1) % PLACE_COUNT;
    tx.put(PLACES + String(this.#next), event);
  }

  /** Called with each batch while somebody listens at this node. */
  applied({ keys, index }: AppliedBatch): void {
    let missed = 0;
    for (const key of keys) {
      if (!key.startsWith(PLACES)) continue;
      // What lay there was not read yet.
      if (this.#unread.delete(key)) missed++;
      this.#unread.set(key, index);
    }
    if (missed > 0) this.#deps.missed(missed);
    if (this.#unread.size > 0 && !this.#reading) void this.#read();
  }

  /** One after the other, so that they are told in their order. Never rejects. */
  async #read(): Promise<void> {
    const { backend, heard, missed, log } = this.#deps;
    this.#reading = true;
    for (const [key, index] of this.#unread) {
      this.#unread.delete(key);
      try {
        const event = await backend.getParsed(key, parseEvent);
        if (event) await heard(event, index);
      } catch (error) {
        // The node was sealed, or its disk fails.
        log.debug('failed to publish an event', { error });
        missed(1);
      }
    }
    this.#reading = false;
  }
}
