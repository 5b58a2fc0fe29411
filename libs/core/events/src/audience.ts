import type { CancelTimer, Clock, Log } from '@coffer/kernel';
import type { ActiveNode } from '@coffer/core-api';
import { NEVER_ABORTED } from '@coffer/sdk';
import type { ParsingBackend, Transactor } from '@coffer/storage';
import { changeListeners, readListeners } from './listeners.ts';

/** The call by which a node says that it has subscribers. */
const CALL = 'events/listen';
/** How long events are written after some node said so, in milliseconds. */
const HEARD_MS = 10 * 60_000;
/** How often a node with subscribers says so again, in milliseconds. */
const AGAIN_MS = HEARD_MS / 5;

export interface AudienceDeps {
  readonly backend: Pick<ParsingBackend, 'getParsed'>;
  readonly transactor: Transactor;
  readonly activeNode: ActiveNode;
  readonly clock: Clock;
  readonly log: Log;
  /** Whether this node has subscribers. */
  readonly isWanted: () => boolean;
  /** Events may not have been written for a while. */
  readonly missed: () => void;
}

/**
 * Has events written while any node has subscribers, so that they cost nothing while nobody listens. The store says
 * until when; each node with subscribers sees to it that this goes on.
 */
export class Audience {
  readonly #deps: AudienceDeps;
  #stop: CancelTimer | undefined;

  constructor(deps: AudienceDeps) {
    this.#deps = deps;
  }

  start(): void {
    const { activeNode, clock, log, isWanted } = this.#deps;
    activeNode.serve(CALL, () => this.#extend());
    this.#stop = clock.every(AGAIN_MS, () => {
      if (!isWanted()) return;
      this.#goOn().catch((error: unknown) =>
        log.warn('failed to report event subscribers to the active node', { error }),
      );
    });
  }

  stop(): void {
    this.#stop?.();
  }

  /**
   * Resolves when each event that is sent from now on is written.
   *
   * @throws RequestError `standby` where the active node cannot be told
   */
  async gather(signal: AbortSignal): Promise<void> {
    if (!(await this.#isHeardFor(HEARD_MS / 2))) await this.#deps.activeNode.ask(CALL, signal);
  }

  async #goOn(): Promise<void> {
    const wasHeard = await this.#isHeardFor(0);
    await this.gather(NEVER_ABORTED);
    if (!wasHeard) this.#deps.missed();
  }

  async #isHeardFor(leastMs: number): Promise<boolean> {
    const { backend, clock } = this.#deps;
    return (await readListeners(backend)).subscribedUntilMs - clock.nowMs() > leastMs;
  }

  /** On the active node. */
  #extend(): Promise<void> {
    const subscribedUntilMs = this.#deps.clock.nowMs() + HEARD_MS;
    return this.#deps.transactor.run((tx) => changeListeners(tx, () => ({ subscribedUntilMs })));
  }
}
