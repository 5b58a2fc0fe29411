import type { Backlog } from './backlog.ts';
import type { LiveEvent } from './live-event.ts';

/** Events that wait for a subscriber who is slow; he is told how many more there were. */
const WAITING_MAX = 1000;

type Message = IteratorResult<Uint8Array, undefined>;
const OVER: Message = { done: true, value: undefined };

export interface SubscriptionOptions {
  /** How an event is put into words for this subscriber. */
  readonly wordsOf: (event: LiveEvent) => Uint8Array;
  /** Tells that events are missing. */
  readonly noticeOf: (count: number) => LiveEvent;
  readonly closed: () => void;
  /** Of all subscribers of the node. */
  readonly backlog: Backlog;
}

/** The events of one subscriber, as messages that he takes one by one. */
export class Subscription implements AsyncIterableIterator<Uint8Array> {
  readonly #options: SubscriptionOptions;
  readonly #waiting: LiveEvent[] = [];
  #waitingBytes = 0;
  #missed = 0;
  #reader: ((message: Message) => void) | undefined;
  #isOver = false;

  constructor(options: SubscriptionOptions) {
    this.#options = options;
  }

  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  take(event: LiveEvent): void {
    if (this.#isOver) return;
    if (this.#waiting.length >= WAITING_MAX) this.#missed++;
    else {
      this.#tellMissed();
      this.#push(event);
    }
    this.#serve();
  }

  /** Events that he should have got are lost. */
  miss(count: number): void {
    this.#missed += count;
    this.#serve();
  }

  /** The events that wait take too much memory: he is told how many they were at least. */
  dropWaiting(): void {
    while (this.#shift()) this.#missed++;
  }

  /** He gets what waits, and then the end. */
  end(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#options.closed();
    this.#serve();
  }

  next(): Promise<Message> {
    return new Promise((resolve) => {
      this.#reader = resolve;
      this.#serve();
    });
  }

  /** He gets nothing more. */
  cut(): void {
    this.dropWaiting();
    this.#missed = 0;
    this.end();
  }

  /** The subscriber went away; also while he waits for an event. */
  return(): Promise<Message> {
    this.cut();
    return Promise.resolve(OVER);
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** Behind the events that came before the gap. */
  #tellMissed(): void {
    if (this.#missed === 0) return;
    this.#push(this.#options.noticeOf(this.#missed));
    this.#missed = 0;
  }

  #push(event: LiveEvent): void {
    this.#waiting.push(event);
    this.#waitingBytes += event.bytes;
    this.#options.backlog.add(event);
  }

  #shift(): LiveEvent | undefined {
    const event = this.#waiting.shift();
    if (!event) return undefined;
    this.#waitingBytes -= event.bytes;
    this.#options.backlog.remove(event);
    return event;
  }

  #serve(): void {
    const reader = this.#reader;
    if (!reader) return;
    if (this.#waiting.length === 0) this.#tellMissed();
    const event = this.#shift();
    if (!event && !this.#isOver) return;
    this.#reader = undefined;
    reader(event ? { done: false, value: this.#options.wordsOf(event) } : OVER);
  }
}
