import type { CancelTimer, Clock, Log } from '@coffer/kernel';
import { inTime } from '@coffer/node';

/** A node that leads now is found so soon, in milliseconds. */
export const LOOK_MS = 500;
const FAREWELL_MS_MAX = 1000;

export interface NodeState {
  readonly sealed: boolean;
  readonly initialized: boolean;
  readonly active: boolean;
}

/** Where clients look for nodes. */
export interface Registry {
  /** For logs. */
  readonly name: string;
  /**
   * Called at every look: tells what is new. Rejects where that fails.
   *
   * @param isSure false where the last look failed: the registry may know something else than it was told before
   */
  readonly tell: (state: NodeState, isSure: boolean) => Promise<void>;
  /** Has clients look for others. */
  readonly leave: () => Promise<void>;
  readonly close: () => void;
}

/** Keeps a registry in step with a node. */
export class Announcement {
  readonly #registry: Registry;
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #stop: CancelTimer;
  #looking: Promise<void> | undefined;
  #isSure = false;
  #complained = false;

  constructor(registry: Registry, stateOf: () => Promise<NodeState>, clock: Clock, log: Log) {
    this.#registry = registry;
    this.#clock = clock;
    this.#log = log;
    this.#stop = clock.every(LOOK_MS, () => {
      this.#looking ??= this.#look(stateOf).finally(() => {
        this.#looking = undefined;
      });
    });
  }

  async #look(stateOf: () => Promise<NodeState>): Promise<void> {
    const { name } = this.#registry;
    try {
      await this.#registry.tell(await stateOf(), this.#isSure);
      this.#isSure = true;
      this.#complained = false;
    } catch (error) {
      this.#isSure = false;
      if (!this.#complained) this.#log.warn(`failed to register this node with ${name}; retrying`, { error });
      this.#complained = true;
    }
  }

  /** Clients look for others before this node ends. */
  async end(): Promise<void> {
    this.#stop();
    await this.#looking;
    try {
      await inTime(this.#registry.leave(), FAREWELL_MS_MAX, this.#clock);
    } catch (error) {
      this.#log.warn(`failed to deregister this node from ${this.#registry.name}`, { error });
    }
    this.#registry.close();
  }
}
