import type { CancelTimer, Clock, Log } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import { EngineOverdue, workForCore } from '@coffer/core-api';
import { roleKeyOf } from './records.ts';
import type { LeaseName } from './records.ts';

export interface AwayWatchDeps {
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

/** Whether an error says nothing about one lease, but that its service does not answer. */
export const isAway = (error: unknown): boolean =>
  error instanceof EngineOverdue || (error instanceof RequestError && error.code === 'outside-failed');

/**
 * Notices when a service is back. Each lease waits longer after each attempt, so that thousands are no burden. One of
 * each role is tried every few seconds for all of them.
 */
export class AwayWatch {
  readonly #deps: AwayWatchDeps;
  readonly #roles = new Map<string, Watched>();

  constructor(deps: AwayWatchDeps) {
    this.#deps = deps;
  }

  /** The service of this lease did not answer. */
  watch(name: LeaseName): void {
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
    for (const { cancel } of this.#roles.values()) cancel?.();
    this.#roles.clear();
  }

  #wait(watched: Watched): void {
    // As the core: the request that failed is over by then.
    watched.cancel = workForCore(() => this.#deps.clock.after(PAUSE_MS, () => void this.#look(watched)));
  }

  async #look(watched: Watched): Promise<void> {
    const { tryOut, hurry, log } = this.#deps;
    const { name } = watched;
    // Its own next attempt logs a failure, and keeps it with the lease.
    const isStillAway = await tryOut(name).then(() => false, isAway);
    if (this.#roles.get(roleKeyOf(name)) !== watched) return;
    if (isStillAway) return this.#wait(watched);
    this.#roles.delete(roleKeyOf(name));
    try {
      await hurry(name);
    } catch (error) {
      log.warn('a service is back, but its leases wait for their own next attempts', { lease: name.id, error });
    }
  }
}
