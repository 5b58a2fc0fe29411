import type { CancelTimer, Clock, Log } from '@coffer/kernel';
import { isAway, workForCore } from '@coffer/core-engine-host';
import { encodeJson, keyPages, parseFrozen } from '@coffer/core-records';
import type { ParsingBackend, Transaction, Transactor } from '@coffer/storage';
import { AWAY_KEYS, awayKey, roleKeyOf } from './records.ts';
import type { LeaseName } from './records.ts';

export interface AwayWatchDeps {
  readonly backend: ParsingBackend;
  readonly transactor: Transactor;
  readonly clock: Clock;
  readonly log: Log;
  /** Revokes a lease, and counts no attempt. @throws what the engine throws */
  readonly tryOut: (name: LeaseName) => Promise<void>;
  /** Has the failed leases of the lease's role tried again now. */
  readonly hurry: (name: LeaseName) => Promise<void>;
}

interface Watched {
  /** The last of its role that failed. */
  name: LeaseName;
  cancel?: CancelTimer;
}

/** A service that is back finds all settled within ten seconds. In milliseconds. */
const PAUSE_MS = 5000;
const PAGE = 64;

/**
 * Notices when a service is back. Each lease waits longer after each attempt, so that thousands are no burden. One of
 * each role is tried every few seconds for all of them. The store knows these roles, so that the next active node goes
 * on.
 */
export class AwayWatch {
  readonly #deps: AwayWatchDeps;
  readonly #roles = new Map<string, Watched>();
  #isActive = false;

  constructor(deps: AwayWatchDeps) {
    this.#deps = deps;
  }

  /** This node leads. */
  start(): void {
    this.#isActive = true;
    void this.#adopt();
  }

  async #adopt(): Promise<void> {
    const { backend, clock, log } = this.#deps;
    try {
      for await (const keys of keyPages(backend, AWAY_KEYS, PAGE))
        for (const key of keys) {
          const name = (await backend.getParsed(key, parseFrozen)) as LeaseName | undefined;
          if (name) this.watch(name);
        }
    } catch (error) {
      if (!this.#isActive) return;
      log.warn('failed to load revocations that wait for an unreachable service; retrying', { error });
      clock.after(PAUSE_MS, () => void (this.#isActive && this.#adopt()));
    }
  }

  /** For the next active node, in the batch that counts the failed attempt. */
  note(tx: Transaction, name: LeaseName): void {
    tx.put(awayKey(name), encodeJson(name));
  }

  /** The service of this lease did not answer. */
  watch(name: LeaseName): void {
    if (!this.#isActive) return;
    const known = this.#roles.get(roleKeyOf(name));
    if (known) {
      known.name = name;
      return;
    }
    const watched = { name };
    this.#roles.set(roleKeyOf(name), watched);
    this.#wait(watched);
  }

  /** This node leads no more. */
  stop(): void {
    this.#isActive = false;
    for (const { cancel } of this.#roles.values()) cancel?.();
    this.#roles.clear();
  }

  #wait(watched: Watched): void {
    // As the core: the request that failed is over by then.
    watched.cancel = workForCore(() => this.#deps.clock.after(PAUSE_MS, () => void this.#look(watched)));
  }

  async #look(watched: Watched): Promise<void> {
    const { tryOut, hurry, transactor, log } = this.#deps;
    const { name } = watched;
    // Its own next attempt logs a failure, and keeps it with the lease.
    const isStillAway = await tryOut(name).then(() => false, isAway);
    if (this.#roles.get(roleKeyOf(name)) !== watched) return;
    if (isStillAway) return this.#wait(watched);
    this.#roles.delete(roleKeyOf(name));
    try {
      await hurry(name);
      await transactor.run((tx) => {
        // Another lease of the role may have failed meanwhile.
        if (!this.#roles.has(roleKeyOf(name))) tx.delete(awayKey(name));
      });
    } catch (error) {
      log.warn('an external service is reachable again, but its lease revocations could not be rescheduled early', {
        lease: name.id,
        error,
      });
    }
  }
}
