import type { HandshakeTurns } from '@coffer/handshakes';
import { FairQueue, systemClock } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';

/** Requests that are begun in one turn of the event loop, of connections that had a good token. */
const TRUSTED_MAX = 64;
/** The same of all others: one of theirs may take a millisecond, and they may be many. */
const STRANGERS_MAX = 2;
/**
 * Of connections that had a good token, no more than take so long together, in milliseconds, as far as the dearest of
 * late tells.
 */
const TRUSTED_MS_MAX = 5;
/** Of what the dearest cost, so much still counts after each cheaper one. */
const COST_KEPT = 0.9;
/** TLS handshakes that are begun in one turn: each may take milliseconds. */
const HANDSHAKES_MAX = 2;
/**
 * While others ask, strangers rest so many times as long as the turn took in which they had theirs: they get a quarter
 * of the loop.
 */
const REST_FACTOR = 3;
/** A turn is long for other reasons, too; strangers never rest longer, in milliseconds. */
const REST_MS_MAX = 10;
/** While connections arrive in each turn, strangers have a turn at least so often, in milliseconds. */
const ARRIVALS_MS_MAX = 10;
/** Others ask for so long after the beginning of their last request, in milliseconds. */
const BUSY_MS = 100;

/**
 * Spreads the beginnings of requests and of TLS handshakes over turns of the event loop, so that timers, peers and
 * other clients have theirs however many requests arrive at once. Strangers have a small part of each turn, and a small
 * part of the time while clients ask whose tokens are good.
 */
export class LoopTurns implements HandshakeTurns {
  readonly #clock: Clock;
  readonly #trusted: Line;
  readonly #strangers: Line;
  /** A line of its own: strangers who are connected do not wait for those who are not. */
  readonly #handshakes = new Line(HANDSHAKES_MAX);
  readonly #trustedMax: number;
  #dearestMs = 0;
  #scheduled = false;
  /** When the last request of a client with a good token began. */
  #trustedAtMs = Number.NEGATIVE_INFINITY;
  /** When strangers had the first request of the present turn. */
  #strangersAtMs: number | undefined;
  #restUntilMs = Number.NEGATIVE_INFINITY;
  /** Strangers wait, and are looked at again when their rest is over. */
  #resting = false;
  /** A connection was accepted since the last turn. */
  #arrived = false;
  /** When strangers last had something begun. */
  #strangersLastMs = Number.NEGATIVE_INFINITY;

  constructor(trustedMax = TRUSTED_MAX, strangersMax = STRANGERS_MAX, clock: Clock = systemClock) {
    this.#clock = clock;
    this.#trustedMax = trustedMax;
    this.#trusted = new Line(trustedMax);
    this.#strangers = new Line(strangersMax);
  }

  /**
   * A connection was accepted. The loop accepts one in a turn: while more come, strangers' work waits, so that turns
   * are short and nobody stands in a long line before it is known who he is.
   */
  arrived(): void {
    this.#arrived = true;
  }

  /** A client with a good token has asked something that is begun elsewhere. */
  trustedAsked(): void {
    this.#trustedAtMs = this.#clock.monotonicMs();
  }

  /** Whether a client with a good token has asked something of late. */
  get othersAsk(): boolean {
    return this.#askedAt(this.#clock.monotonicMs());
  }

  /** Counts a request that is begun now. @returns false where it must `wait` */
  begin(trusted: boolean): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (!trusted && (nowMs < this.#restUntilMs || this.#mustAccept(nowMs))) return false;
    const line = trusted ? this.#trusted : this.#strangers;
    if (!line.begin()) return false;
    if (trusted) this.#trustedAtMs = nowMs;
    else this.#strangersBegin(nowMs);
    // Not at the first: where little is asked, the loop may sleep after each request.
    if (line.halfFull) this.#schedule();
    return true;
  }

  /**
   * Does what a request asks of the loop, and has the next turns hold fewer where that is dear.
   *
   * @throws what `work` throws
   */
  time(trusted: boolean, work: () => void): void {
    const beganMs = this.#clock.monotonicMs();
    work();
    if (!trusted) return;
    this.#dearestMs = Math.max(this.#clock.monotonicMs() - beganMs, this.#dearestMs * COST_KEPT);
    const fitting = Math.floor(TRUSTED_MS_MAX / this.#dearestMs);
    this.#trusted.max = Math.min(this.#trustedMax, Math.max(1, fitting));
  }

  /** Calls `go` when a request of the address may begin, in a later turn of the loop. */
  wait(trusted: boolean, address: string, go: () => void): void {
    (trusted ? this.#trusted : this.#strangers).add(address, go);
    this.#schedule();
  }

  waitForHandshake(address: string, go: () => void): () => void {
    this.#handshakes.add(address, go);
    this.#schedule();
    return () => this.#handshakes.remove(address, go);
  }

  #schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    setImmediate(() => this.#turn());
  }

  #turn(): void {
    this.#scheduled = false;
    const nowMs = this.#clock.monotonicMs();
    this.#rest(nowMs);
    const trustedBegan = this.#trusted.next();
    if (trustedBegan) this.#trustedAtMs = nowMs;
    if (nowMs < this.#restUntilMs) {
      if (this.#strangers.waits || this.#handshakes.waits) this.#wake(this.#restUntilMs - nowMs);
      if (trustedBegan) this.#schedule();
      return;
    }
    const mustAccept = this.#mustAccept(nowMs);
    this.#arrived = false;
    if (mustAccept) {
      if (trustedBegan || this.#strangers.waits || this.#handshakes.waits) this.#schedule();
      return;
    }
    const handshakesBegan = this.#handshakes.next();
    const strangersBegan = this.#strangers.next() || handshakesBegan;
    if (strangersBegan) this.#strangersBegin(nowMs);
    if (trustedBegan || strangersBegan) this.#schedule();
  }

  #askedAt(nowMs: number): boolean {
    return nowMs - this.#trustedAtMs <= BUSY_MS;
  }

  #mustAccept(nowMs: number): boolean {
    return this.#arrived && nowMs - this.#strangersLastMs < ARRIVALS_MS_MAX;
  }

  #strangersBegin(nowMs: number): void {
    this.#strangersAtMs ??= nowMs;
    this.#strangersLastMs = nowMs;
  }

  #wake(afterMs: number): void {
    if (this.#resting) return;
    this.#resting = true;
    this.#clock.after(afterMs, () => {
      this.#resting = false;
      this.#schedule();
    });
  }

  /** Ends the turn that strangers had, and says how long they have none. */
  #rest(nowMs: number): void {
    const beganMs = this.#strangersAtMs;
    this.#strangersAtMs = undefined;
    if (beganMs === undefined || !this.#askedAt(nowMs)) return;
    this.#restUntilMs = nowMs + Math.min(REST_MS_MAX, REST_FACTOR * (nowMs - beganMs));
  }
}

/** Requests that wait for a turn. */
class Line {
  /** How many are begun in a turn. */
  max: number;
  /** As long as there are connections. */
  readonly #waiting = new FairQueue<() => void>(Number.POSITIVE_INFINITY);
  #begun = 0;

  constructor(max: number) {
    this.max = max;
  }

  get halfFull(): boolean {
    return this.#begun * 2 >= this.max;
  }

  get waits(): boolean {
    return this.#waiting.length > 0;
  }

  begin(): boolean {
    if (this.waits || this.#begun >= this.max) return false;
    this.#begun += 1;
    return true;
  }

  add(address: string, go: () => void): void {
    this.#waiting.push(address, go);
  }

  remove(address: string, go: () => void): void {
    this.#waiting.remove(address, go);
  }

  /** A new turn of the loop. @returns whether it began any: then these count, and others may wait */
  next(): boolean {
    this.#begun = 0;
    while (this.#begun < this.max) {
      const go = this.#waiting.shift();
      if (!go) break;
      this.#begun += 1;
      go();
    }
    return this.#begun > 0;
  }
}
