import { LOG_LEVELS } from '@coffer/kernel';
import type { CancelTimer, Clock, LogLevel } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { LogFormat } from './line-log.ts';

/** Lines that wait for a slow reader; more are dropped, as in Vault. */
const WAITING_MAX = 1000;
/** Open streams of all clients together: each line is formatted and buffered for each of them. */
const STREAMS_MAX = 64;
/** After so long without a line an empty one is sent: connections that say nothing are given up. */
const SILENCE_MS_MAX = 30_000;

type Piece = IteratorResult<Uint8Array, undefined>;

const OVER: Piece = { done: true, value: undefined };

/** The log as somebody reads it who is connected: lines from a level on, whatever the server itself writes. */
class Monitor implements AsyncIterableIterator<Uint8Array> {
  readonly weight: number;
  readonly format: LogFormat;
  readonly #clock: Pick<Clock, 'after'>;
  readonly #closed: (monitor: Monitor) => void;
  #waiting: string[] = [];
  #reader: ((piece: Piece) => void) | undefined;
  #isOver = false;
  #cancel: CancelTimer | undefined;

  constructor(weight: number, format: LogFormat, clock: Pick<Clock, 'after'>, closed: (monitor: Monitor) => void) {
    this.weight = weight;
    this.format = format;
    this.#clock = clock;
    this.#closed = closed;
    // The request may fail after its handler has run. Then nobody reads the stream, and nobody would close it.
    this.#cancel = clock.after(SILENCE_MS_MAX, () => void this.return());
  }

  take(line: string): void {
    if (this.#waiting.length < WAITING_MAX) this.#waiting.push(line);
    this.#serve();
  }

  next(): Promise<Piece> {
    return new Promise((resolve) => {
      this.#reader = resolve;
      this.#cancel?.();
      this.#cancel = this.#clock.after(SILENCE_MS_MAX, () => this.take('\n'));
      this.#serve();
    });
  }

  /** The reader went away; also while it waits for a line. */
  return(): Promise<Piece> {
    this.#isOver = true;
    this.#closed(this);
    this.#serve();
    return Promise.resolve(OVER);
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  #serve(): void {
    const reader = this.#reader;
    if (!reader || (this.#waiting.length === 0 && !this.#isOver)) return;
    this.#reader = undefined;
    this.#cancel?.();
    const value = Buffer.from(this.#waiting.join(''));
    this.#waiting = [];
    reader(this.#isOver ? OVER : { done: false, value });
  }
}

/** All who read the log of this server by `sys/monitor`. */
export class LogMonitors {
  readonly #open = new Set<Monitor>();
  readonly #clock: Pick<Clock, 'after'>;

  constructor(clock: Pick<Clock, 'after'>) {
    this.#clock = clock;
  }

  /** Whether somebody wants lines of a level. @param weight its place in `LOG_LEVELS` */
  wants(weight: number): boolean {
    for (const monitor of this.#open) if (weight >= monitor.weight) return true;
    return false;
  }

  /** @param lineIn makes the line in a form */
  tell(weight: number, lineIn: (format: LogFormat) => string): void {
    for (const monitor of this.#open) if (weight >= monitor.weight) monitor.take(lineIn(monitor.format));
  }

  /** @throws RequestError `quota-exceeded` */
  open(level: LogLevel, format: LogFormat): AsyncIterable<Uint8Array> {
    if (this.#open.size >= STREAMS_MAX)
      throw new RequestError('quota-exceeded', `too many open log streams: this node allows ${String(STREAMS_MAX)}`, {
        retryAfterSeconds: 1,
      });
    const monitor = new Monitor(LOG_LEVELS.indexOf(level), format, this.#clock, (closed) => this.#open.delete(closed));
    this.#open.add(monitor);
    return monitor;
  }
}
