import { BoundedCache } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';

/** Users of a mount whose failures are remembered; a flood of names pushes out the oldest of the same mount only. */
const USERS_MAX = 100_000;

/** How a mount locks out. */
export interface LockoutSettings {
  readonly threshold: number;
  readonly durationSeconds: number;
  readonly counterResetSeconds: number;
}

interface Counter {
  readonly failures: number;
  /** By the steady clock. */
  readonly lastMs: number;
}

/** Failed logins of each user since the last good one, in memory. */
export class FailureCounters {
  readonly #clock: Clock;
  /** By mount accessor, then by user. */
  readonly #mounts = new Map<string, BoundedCache<string, Counter>>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** @param resetSeconds how long after the last failure all of them are forgotten */
  of(accessor: string, user: string, resetSeconds: number): number {
    const counter = this.#mounts.get(accessor)?.get(user);
    return counter && this.#clock.monotonicMs() - counter.lastMs < resetSeconds * 1000 ? counter.failures : 0;
  }

  /** @returns the failures with this one */
  add(accessor: string, user: string, resetSeconds: number): number {
    const failures = this.of(accessor, user, resetSeconds) + 1;
    const users = this.#mounts.get(accessor) ?? new BoundedCache<string, Counter>(USERS_MAX);
    this.#mounts.set(accessor, users);
    users.set(user, { failures, lastMs: this.#clock.monotonicMs() });
    return failures;
  }

  forget(accessor: string, user: string): void {
    this.#mounts.get(accessor)?.delete(user);
  }
}
