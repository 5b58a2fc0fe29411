/** The time of a simulation. It passes by turns of the event loop, so a slow machine causes no timeout. */
import { setTimeout as delay } from 'node:timers/promises';

export const SECOND = 1000;
export const MINUTE = 60 * SECOND;
export const HOUR = 60 * MINUTE;
export const DAY = 24 * HOUR;

/** An idle turn lasts one tick of Raft. */
const IDLE_TURN_MS = 20;
const QUIET_TURNS = 3;
const QUIET_TURNS_MAX = 500;

/** Has the product's interface `Clock`. All nodes share it. */
export class SimulatedClock {
  /** By how much the wall clock is wrong. */
  jumpMs = 0;
  #startMs = Date.now();
  #elapsedMs = 0;
  #timers = new Set();
  /** No timer is due before this. */
  #nextDueMs = Infinity;
  #idleTurns = 0;
  #skips = 0;
  #delicateWork = new Set();
  #loopIdleMs = 0;
  #interval = setInterval(() => this.#turn(), 1);

  nowMs = () => this.#startMs + this.#elapsedMs + this.jumpMs;

  monotonicMs = () => this.#elapsedMs;

  after = (delayMs, run) => this.#add({ atMs: this.#elapsedMs + delayMs, run });

  every = (periodMs, run) => this.#add({ atMs: this.#elapsedMs + periodMs, run, periodMs });

  /** Moves on at once. Each timer that was missed runs once. */
  advance(byMs) {
    this.#elapsedMs += byMs;
    if (this.#elapsedMs < this.#nextDueMs) return;
    const due = [...this.#timers].filter(({ atMs }) => atMs <= this.#elapsedMs);
    for (const timer of due.sort((one, other) => one.atMs - other.atMs)) {
      if (!this.#timers.has(timer)) continue;
      if (timer.periodMs === undefined) this.#timers.delete(timer);
      else timer.atMs = this.#elapsedMs + timer.periodMs;
      timer.run();
    }
    this.#nextDueMs = Infinity;
    for (const { atMs } of this.#timers) this.#nextDueMs = Math.min(this.#nextDueMs, atMs);
  }

  /** Waits while every timer runs at its time, as an election needs it. */
  pause(ms) {
    return new Promise((resolve) => this.after(ms, resolve));
  }

  /** Moves on at once, between two moments at which the nodes have nothing to do. */
  async skip(ms) {
    this.#skips++;
    await this.#quiet();
    if (this.#delicateWork.size > 0) {
      this.#skips--;
      await Promise.allSettled(this.#delicateWork);
      return this.skip(ms);
    }
    this.advance(ms);
    await this.#quiet();
    this.#skips--;
  }

  /** Delays each skip until the work is over, such as a shutdown, which would time out. @param {Promise<unknown>} work */
  async withoutSkips(work) {
    this.#delicateWork.add(work);
    await work.finally(() => this.#delicateWork.delete(work));
  }

  stop() {
    clearInterval(this.#interval);
  }

  #add(timer) {
    this.#timers.add(timer);
    this.#nextDueMs = Math.min(this.#nextDueMs, timer.atMs);
    return () => void this.#timers.delete(timer);
  }

  #turn() {
    const { idle } = performance.eventLoopUtilization();
    const isIdle = idle - this.#loopIdleMs > 0.5;
    this.#loopIdleMs = idle;
    this.#idleTurns = isIdle ? this.#idleTurns + 1 : 0;
    this.advance(this.#idleTurns > 1 && this.#skips === 0 ? IDLE_TURN_MS : 1);
  }

  async #quiet() {
    this.#idleTurns = 0;
    for (let turn = 0; turn < QUIET_TURNS_MAX && this.#idleTurns < QUIET_TURNS; turn++) await delay(1);
  }
}

/** For real processes, whose time cannot be skipped. */
export class RealClock {
  jumpMs = 0;
  #startMs = performance.now();

  nowMs = () => Date.now();

  monotonicMs = () => performance.now() - this.#startMs;

  advance() {}

  pause(ms) {
    return delay(ms);
  }

  /** Waits for a few seconds at most. */
  skip(ms) {
    return delay(Math.min(ms, 3 * SECOND));
  }

  async withoutSkips(work) {
    await work;
  }

  stop() {}
}
