import { pauseOf } from '@coffer/core-records';
import { isCorrupt, trustedMs } from '@coffer/kernel';
import type { WorkKind } from '@coffer/core-api';
import type { CancelTimer, Clock, ClockStep, MaybePromise } from '@coffer/kernel';
import type { Reader } from '@coffer/storage';
import type { DueIndex } from './due-index.ts';

export interface StepScanDeps {
  readonly reader: Reader;
  readonly clock: Clock;
  readonly index: DueIndex;
  /** Default: `expiry`. Work that a clock hold does not pause is due by the wall clock. */
  readonly workOf?: (name: string) => WorkKind;
  /** The wall-clock time at which an entry was scheduled. Without it, the entry is due by `trustedMs` alone. */
  readonly scheduledMsOf?: (name: string, dueMs: number) => MaybePromise<number | undefined>;
  /** Moves an entry that is in fact due later than its key says. @returns its new due time, if it has moved */
  readonly reschedule?: (name: string) => Promise<number | undefined>;
}

const PAGE = 64;
/** An entry that is dated further in the future was scheduled before the clock was set back. */
const SKEW_MS = 10_000;
/** Bounds the memory. Further entries wait for the trusted time. */
const TIMERS_MAX = 100_000;

/**
 * After a step of the wall clock, finds the entries that are due although the trusted time has not reached them.
 * An entry from before the step is at least as old as the step, and the wall clock tells the age of a later one.
 * Neither depends on which of the two times is right.
 */
export class StepScan {
  readonly #deps: StepScanDeps;
  readonly #release: (key: string) => void;
  readonly #unread = new Set<string>();
  readonly #timers = new Map<string, CancelTimer>();
  #step: ClockStep | undefined;
  #from = '';
  #startedMs = -Infinity;

  constructor(deps: StepScanDeps, release: (key: string) => void) {
    this.#deps = deps;
    this.#release = release;
  }

  /** From now on, only this node writes entries. */
  start(): void {
    this.#startedMs = this.#deps.clock.monotonicMs();
  }

  reset(): void {
    for (const cancel of this.#timers.values()) cancel();
    this.#timers.clear();
    this.#unread.clear();
    this.#step = undefined;
    this.#from = '';
  }

  /** Notes that a key was written or deleted. @returns whether `scan` has to read it */
  changed(key: string): boolean {
    const { clock, index } = this.#deps;
    this.#timers.get(key)?.();
    this.#timers.delete(key);
    const isInDoubt = index.dueMsOf(key) <= clock.nowMs() && index.dueMsOf(key) > trustedMs(clock);
    if (isInDoubt) this.#unread.add(key);
    return isInDoubt;
  }

  /** Reads one page. @returns whether more may follow */
  async scan(): Promise<boolean> {
    const { reader, clock, index, workOf, scheduledMsOf } = this.#deps;
    const step = clock.trust?.lastStep?.();
    const isHeld = pauseOf({ clock }, 'expiry') !== undefined;
    const isNeeded = step && (isHeld || step.isBack) && (workOf ?? scheduledMsOf);
    if (!isNeeded || step !== this.#step) this.reset();
    if (!isNeeded) return false;
    this.#step = step;
    const first = index.key(trustedMs(clock) + 1, '');
    const from = first > this.#from ? first : this.#from;
    const to = index.key(isHeld ? clock.nowMs() + 1 : Infinity, '');
    const keys = from < to ? await reader.keys({ from, to, limit: PAGE }) : [];
    if (step !== this.#step) return true;
    this.#from = keys.length < PAGE ? to : `${keys.at(-1) ?? ''}\u0000`;
    for (const key of keys) this.#unread.add(key);
    for (const key of [...this.#unread]) {
      this.#unread.delete(key);
      const atMs = await this.#releaseMsOf(key, step).catch((error: unknown) => {
        // A damaged entry waits for the trusted time, and holds up no other.
        if (isCorrupt(error)) return Infinity;
        this.#unread.add(key);
        throw error;
      });
      if (step !== this.#step || step !== clock.trust?.lastStep?.()) return true;
      if (atMs - clock.monotonicMs() < index.dueMsOf(key) - trustedMs(clock)) this.releaseAt(key, atMs);
    }
    return keys.length === PAGE || this.#unread.size > 0;
  }

  /** The monotonic time from which an entry is certainly due. */
  async #releaseMsOf(key: string, step: ClockStep): Promise<number> {
    const { reader, clock, index, workOf, scheduledMsOf, reschedule } = this.#deps;
    if ((await reader.get(key)) === undefined) return Infinity;
    const movedMs = await reschedule?.(index.nameOf(key));
    if (movedMs !== undefined) {
      this.#unread.add(index.key(movedMs, index.nameOf(key)));
      return Infinity;
    }
    const dueMs = index.dueMsOf(key);
    const isPast = dueMs <= clock.nowMs();
    if (isPast && workOf && !pauseOf({ clock }, workOf(index.nameOf(key)))) return -Infinity;
    const scheduledMs = await scheduledMsOf?.(index.nameOf(key), dueMs);
    if (scheduledMs === undefined || (!isPast && scheduledMs <= clock.nowMs() + SKEW_MS)) return Infinity;
    // An earlier leader's clock may have stepped later than this one, so its entries may be younger than the step.
    const wallAtStepMs = clock.nowMs() - (clock.monotonicMs() - step.monotonicMs);
    const trustedAtStartMs = trustedMs(clock) - (clock.monotonicMs() - this.#startedMs);
    const isByThisTime = isPast && scheduledMs >= Math.max(wallAtStepMs, trustedAtStartMs + SKEW_MS);
    const writtenMs = isByThisTime ? step.monotonicMs : Math.max(step.monotonicMs, this.#startedMs);
    // A due time that was long past when it was scheduled may be derived from a time before the step.
    return writtenMs + Math.abs(dueMs - scheduledMs);
  }

  /** @param atMs monotonic */
  releaseAt(key: string, atMs: number): void {
    const { clock } = this.#deps;
    const waitMs = atMs - clock.monotonicMs();
    const again = (): void => this.releaseAt(key, atMs);
    this.#timers.get(key)?.();
    this.#timers.delete(key);
    if (waitMs <= 0) this.#release(key);
    else if (this.#timers.size < TIMERS_MAX) this.#timers.set(key, clock.after(waitMs, again));
  }
}
