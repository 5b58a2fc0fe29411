import { BoundedCache } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import type { Account } from '@coffer/sdk';
import { FailureCounters } from './failure-counters.ts';
import type { LockoutSettings } from './failure-counters.ts';

/** Names of which the account is remembered, of all mounts. */
const NAMES_MAX = 100_000;

/**
 * Wrong passwords of accounts, by whichever of their names they came. They are in memory and in no list: a lock that
 * showed would tell strangers which names belong to one account, and so that there is one.
 */
export class Accounts {
  readonly #failures: FailureCounters;
  /** A bar is a count of one, which is forgotten when a lock would end. */
  readonly #bars: FailureCounters;
  /** By mount accessor and name: operators unlock names. */
  readonly #ids = new BoundedCache<string, string>(NAMES_MAX);

  constructor(clock: Clock) {
    this.#failures = new FailureCounters(clock);
    this.#bars = new FailureCounters(clock);
  }

  /** The account that a login by the name `user` has led to. */
  of(accessor: string, user: string, id: string, settings: LockoutSettings): Account {
    const isBarred = (): boolean => this.#bars.of(accessor, id, settings.durationSeconds) > 0;
    this.#ids.set(`${accessor}/${user}`, id);
    return {
      isBarred,
      admits: (isRight) => {
        if (isBarred()) return false;
        const hasNoneLeft =
          !isRight && this.#failures.add(accessor, id, settings.counterResetSeconds) >= settings.threshold;
        if (hasNoneLeft) this.#bars.add(accessor, id, settings.durationSeconds);
        if (hasNoneLeft || isRight) this.#failures.forget(accessor, id);
        return isRight;
      },
    };
  }

  /** Forgets the failures of the account that a name has led to last. */
  forget(accessor: string, user: string): void {
    const id = this.#ids.get(`${accessor}/${user}`);
    if (id === undefined) return;
    this.#failures.forget(accessor, id);
    this.#bars.forget(accessor, id);
  }
}
