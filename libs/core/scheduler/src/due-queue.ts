import { trustedMs } from '@coffer/kernel';
import type { CancelTimer, Log } from '@coffer/kernel';
import type { AppliedBatch } from '@coffer/storage';
import { dueTime } from './due-index.ts';
import { DueLane } from './due-lane.ts';
import { changedBelow } from '@coffer/core-records';
import { StepScan } from './step-scan.ts';
import type { StepScanDeps } from './step-scan.ts';

export interface DueQueueDeps extends StepScanDeps {
  readonly log: Log;
  /** Deals with one name that is due; what it leaves undone it has moved to a later time. */
  readonly settle: (name: string, dueMs: number) => Promise<void>;
  /** The lane of an entry. Entries of one lane may hold each other up, and no others. One lane for all if left out. */
  readonly laneOf?: (name: string) => string;
  /** How many entries of a lane are dealt with at the same time; 16 if left out. */
  readonly placesOf?: (lane: string) => number | undefined;
}

/** Keys of the index that are read at a time. */
const PAGE = 64;
/** The clock may be set: it is looked at so often at least. */
const LOOK_MS = 60_000;
const RETRY_MS = 1000;
/** A clock hold may end at any moment. */
const HELD_LOOK_MS = 1000;

/**
 * Waits for the next due time and hands what is due to the lane of its mount. It knows nothing but the index: a node
 * that becomes active reads one page of it.
 */
export class DueQueue {
  readonly #deps: DueQueueDeps;
  readonly #lanes = new Map<string, DueLane>();
  #running = false;
  #sweeping = false;
  /** Something became due while sweeping. */
  #again = false;
  /** Where the next sweep begins: all that is before was handed to its lane. */
  #from: string;
  /** What came, or failed, before that. */
  #missed: string | undefined;
  readonly #steps: StepScan;
  /** Keys in the lanes that `#steps` found due. */
  readonly #released = new Set<string>();
  /** After a failure of the store, which would fail again at once. By the steady clock. */
  #restUntilMs = Number.NEGATIVE_INFINITY;
  #cancel: CancelTimer | undefined;
  /** When the timer fires. By the monotonic clock, as timers go. */
  #wakeMs = Number.POSITIVE_INFINITY;

  constructor(deps: DueQueueDeps) {
    this.#deps = deps;
    this.#from = deps.index.prefix;
    this.#steps = new StepScan(deps, (key) => {
      this.#released.add(key);
      this.#laneOf(key).add(key);
    });
  }

  start(): void {
    if (!this.#running) this.#steps.start();
    if (this.#running) return;
    this.#running = true;
    this.look();
  }

  stop(): void {
    this.#running = false;
    this.#cancel?.();
    this.#cancel = undefined;
    this.#wakeMs = Number.POSITIVE_INFINITY;
    for (const lane of this.#lanes.values()) lane.clear();
    this.#steps.reset();
    this.#released.clear();
  }

  /** Looks for all that is due now. */
  look(): void {
    this.#steps.reset();
    this.#miss(this.#deps.index.prefix, 0);
  }

  /** Looks whether something new is due earlier than what it waits for. */
  applied({ keys, everything }: AppliedBatch): void {
    if (!this.#running) return;
    const { index } = this.#deps;
    if (everything) this.look();
    for (const key of changedBelow(keys, index.prefix)) {
      // One that is being dealt with usually leaves the index, so `#checkGone` spares a sweep.
      if (this.#lanes.get(this.#nameOf(key))?.noteChange(key)) continue;
      const inMs = this.#steps.changed(key) ? 0 : this.#waitMs(key);
      if (key < this.#from || this.#sweeping) this.#miss(key, inMs);
      else this.#sweepIn(inMs);
    }
  }

  #waitMs(key: string): number {
    const { clock, index } = this.#deps;
    const inMs = index.dueMsOf(key) - clock.nowMs();
    return inMs > 0 ? inMs : Math.min(index.dueMsOf(key) - trustedMs(clock), HELD_LOOK_MS);
  }

  #miss(key: string, inMs: number): void {
    if (this.#missed === undefined || key < this.#missed) this.#missed = key;
    this.#sweepIn(inMs);
  }

  #sweepIn(delayMs: number): void {
    if (!this.#running) return;
    const bounded = Math.min(Math.max(delayMs, 0), LOOK_MS);
    const atMs = this.#deps.clock.monotonicMs() + bounded;
    if (this.#cancel && atMs >= this.#wakeMs) return;
    this.#cancel?.();
    this.#wakeMs = atMs;
    this.#cancel = this.#deps.clock.after(bounded, () => {
      this.#cancel = undefined;
      void this.#sweep();
    });
  }

  async #sweep(): Promise<void> {
    if (this.#sweeping) this.#again = true;
    if (!this.#running || this.#sweeping) return;
    const restMs = this.#restUntilMs - this.#deps.clock.monotonicMs();
    if (restMs > 0) return this.#sweepIn(restMs);
    this.#sweeping = true;
    this.#again = false;
    let nextMs = RETRY_MS;
    try {
      if (this.#missed !== undefined && this.#missed < this.#from) this.#from = this.#missed;
      this.#missed = undefined;
      for (const [name, lane] of this.#lanes) await this.#refill(name, lane);
      const waitMs = await this.#handOut();
      nextMs = this.#running && (await this.#steps.scan()) ? 0 : waitMs;
    } catch (error) {
      this.#deps.log.warn('failed to scan for due expirations and tasks; retrying', { error });
      this.#missed = this.#deps.index.prefix;
    } finally {
      this.#sweeping = false;
    }
    this.#sweepIn(this.#again ? 0 : nextMs);
  }

  /** Hands out what is due. @returns how long until the next is due, in milliseconds */
  async #handOut(): Promise<number> {
    const { reader, index, clock } = this.#deps;
    while (this.#running && !this.#isFull()) {
      const to = index.prefix + dueTime(trustedMs(clock) + 1);
      const keys = this.#from < to ? await reader.keys({ from: this.#from, to, limit: PAGE }) : [];
      const last = keys.at(-1);
      if (last === undefined) break;
      for (const key of keys) this.#laneOf(key).offer(key);
      this.#from = `${last}\u0000`;
    }
    for (const [name, lane] of this.#lanes) if (lane.idle) this.#lanes.delete(name);
    if (this.#isFull()) return LOOK_MS;
    const [next] = await reader.keys({ from: this.#from, to: `${index.prefix}~`, limit: 1 });
    return next === undefined ? LOOK_MS : this.#waitMs(next);
  }

  /** Whether no lane has room for its next entry; a lane says when it has. */
  #isFull(): boolean {
    return this.#deps.laneOf === undefined && this.#lanes.get('')?.left !== undefined;
  }

  /** Those that were left in the index, as far as there is room now. */
  async #refill(name: string, lane: DueLane): Promise<void> {
    if (lane.left === undefined || !lane.hasRoom) return;
    let from = lane.left;
    lane.refill();
    while (this.#running && lane.left === undefined && from < this.#from) {
      const keys = await this.#deps.reader.keys({ from, to: this.#from, limit: PAGE });
      const last = keys.at(-1);
      if (last === undefined) return;
      for (const key of keys) if (this.#nameOf(key) === name) lane.offer(key);
      from = `${last}\u0000`;
    }
  }

  #laneOf(key: string): DueLane {
    const name = this.#nameOf(key);
    let lane = this.#lanes.get(name);
    if (!lane) {
      lane = new DueLane({
        settle: (each) => this.#settle(each),
        changed: (each) => void this.#checkGone(each),
        room: () => this.#sweepIn(0),
        places: this.#deps.placesOf?.(name),
      });
      this.#lanes.set(name, lane);
    }
    return lane;
  }

  #nameOf(key: string): string {
    const { index, laneOf } = this.#deps;
    return laneOf ? laneOf(index.nameOf(key)) : '';
  }

  /** The same task may have been scheduled again, for the same millisecond, just after its key was deleted. */
  async #checkGone(key: string): Promise<void> {
    try {
      if (!this.#running || (await this.#deps.reader.get(key)) === undefined) return;
      this.#steps.changed(key);
      this.#miss(key, 0);
    } catch (error) {
      if (!this.#running) return;
      this.#deps.log.warn('failed to read a due expiration or task; retrying', { error });
      this.#miss(key, RETRY_MS);
    }
  }

  async #settle(key: string): Promise<void> {
    const { index, settle, log, clock } = this.#deps;
    const isReleased = this.#released.delete(key);
    // The clock may have been set back while the entry waited in its lane.
    if (!isReleased && index.dueMsOf(key) > trustedMs(clock)) return this.#miss(key, 0);
    try {
      await settle(index.nameOf(key), index.dueMsOf(key));
    } catch (error) {
      if (!this.#running) return;
      log.warn('failed to process a due expiration or task; retrying', { error });
      this.#restUntilMs = this.#deps.clock.monotonicMs() + RETRY_MS;
      if (isReleased) this.#steps.releaseAt(key, this.#restUntilMs);
      this.#miss(key, RETRY_MS);
    }
  }
}
