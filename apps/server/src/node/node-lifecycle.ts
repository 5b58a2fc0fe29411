import { Inject, Injectable } from '@nestjs/common';
import type { OnApplicationBootstrap, OnApplicationShutdown, OnModuleDestroy } from '@nestjs/common';
import type { Clock, Log } from '@coffer/kernel';
import { CofferNode, inTime } from '@coffer/node';
import { LOG } from '../logging/logging.module.ts';
import { RUNTIME } from '../settings/runtime.ts';
import type { ServerRuntime } from '../settings/runtime.ts';
import { STORE } from '../storage/store.ts';
import type { Store } from '../storage/store.ts';

/** How long another node may take to lead, in milliseconds. */
const HAND_OVER_MS_MAX = 3000;
/** How long the storage may take to close where nothing else took its time, in milliseconds; and where it did. */
const CLOSE_MS_MAX = 5000;
const CLOSE_MS_MIN = 1000;
/** Supervisors wait for ten seconds, or more, for a server that they told to end. */
const END_MS_MAX = 9000;

/** The node's life as a part of the server: it looks for its cluster, hands over, and closes its storage. */
@Injectable()
export class NodeLifecycle implements OnApplicationBootstrap, OnModuleDestroy, OnApplicationShutdown {
  readonly #node: CofferNode;
  readonly #store: Store;
  readonly #log: Log;
  readonly #clock: Clock;
  #hasSuccessor = false;
  #toldMs = 0;

  constructor(
    @Inject(CofferNode) node: CofferNode,
    @Inject(STORE) store: Store,
    @Inject(RUNTIME) { clock }: ServerRuntime,
    @Inject(LOG) log: Log,
  ) {
    this.#node = node;
    this.#store = store;
    this.#clock = clock;
    this.#log = log;
  }

  /** Once the server ends: whether another node serves what this one no longer will. */
  get hasSuccessor(): boolean {
    return this.#hasSuccessor;
  }

  onApplicationBootstrap(): void {
    this.#store.raft?.startJoining();
    this.#node.startUnsealing();
    this.#node.conditions.start();
  }

  /** Another node leads first; this one goes on as a standby, and its health says that it is about to end. */
  async onModuleDestroy(): Promise<void> {
    this.#toldMs = this.#clock.monotonicMs();
    this.#store.raft?.stopJoining();
    try {
      this.#hasSuccessor = await inTime(this.#node.handOver(), HAND_OVER_MS_MAX, this.#clock);
    } catch (error) {
      this.#log.warn('failed to transfer leadership', { error });
      // A node that cannot hand over ends all the same: the others elect one among them.
      this.#hasSuccessor = true;
    }
  }

  /** Leaves the cluster. A storage that does not answer must not keep a server that was told to end. */
  async onApplicationShutdown(): Promise<void> {
    const leftMs = this.#toldMs + END_MS_MAX - this.#clock.monotonicMs();
    const closeMs = Math.max(CLOSE_MS_MIN, Math.min(CLOSE_MS_MAX, leftMs));
    try {
      await inTime(this.#node.close(), closeMs, this.#clock);
    } catch (error) {
      this.#log.warn('storage was not closed before shutdown', { error });
    }
  }
}
