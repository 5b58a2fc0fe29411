import { DueQueue } from '@coffer/core-scheduler';
import type { DueIndex } from '@coffer/core-scheduler';
import { KeyedLock } from '@coffer/kernel';
import type { AppliedBatch } from '@coffer/storage';
import { DUE, parseDueName, readAssociation } from './association-store.ts';
import { Attempt } from './attempt.ts';
import type { Connections } from './connections.ts';
import type { SyncDeps } from './deps.ts';
import type { Removals } from './left-copies.ts';
import { destinations, readerIn } from './records.ts';
import { REFRESHES, refresh } from './refresh.ts';

/** Runs the attempts that are due, on the active node. Each destination has lanes of its own. */
export class Reconciler {
  readonly #deps: SyncDeps;
  readonly #connections: Connections;
  readonly #removals: Removals;
  readonly #queues: readonly DueQueue[];
  readonly #lock = new KeyedLock();
  readonly #ended = new AbortController();

  constructor(deps: SyncDeps, connections: Connections, removals: Removals) {
    this.#removals = removals;
    this.#deps = deps;
    this.#connections = connections;
    const laneOf = (name: string): string => name.split('/', 3).join('/');
    const common = { reader: deps.barrier, clock: deps.clock, log: deps.log, laneOf };
    const attempts = (index: DueIndex, concurrency: number): DueQueue =>
      new DueQueue({
        ...common,
        index,
        placesOf: () => concurrency,
        settle: (name, dueMs) => this.#lock.run(name, () => this.#attemptAlone(name, index.key(dueMs, name))),
      });
    this.#queues = [
      attempts(DUE.pending, 8),
      attempts(DUE.retry, 4),
      attempts(DUE.check, 4),
      new DueQueue({ ...common, index: REFRESHES, placesOf: () => 1, settle: (...due) => refresh(deps, ...due) }),
    ];
  }

  start(): void {
    for (const queue of this.#queues) queue.start();
  }

  /** Running attempts still store their results. */
  pause(): void {
    for (const queue of this.#queues) queue.stop();
  }

  /** For good: aborts the running attempts. */
  end(): void {
    this.pause();
    this.#ended.abort();
  }

  applied(batch: AppliedBatch): void {
    for (const queue of this.#queues) queue.applied(batch);
  }

  /** After a move, an attempt may still run under the former name. */
  async #attemptAlone(name: string, dueKey: string): Promise<void> {
    const association = await readAssociation(this.#deps.barrier, parseDueName(name));
    await this.#lock.run(association?.id ?? dueKey, () => this.#attempt(name, dueKey));
  }

  async #attempt(name: string, dueKey: string): Promise<void> {
    const { namespaces, transactor, barrier } = this.#deps;
    const target = parseDueName(name);
    const namespace = await namespaces.byId(target.namespaceId);
    const start = await transactor.run(async (tx) => {
      const association = await readAssociation(tx, target);
      const destination = await destinations.get(readerIn(tx, target.namespaceId), target.destination);
      if (namespace && destination && association?.dueKey === dueKey)
        return { namespace, target, destination, association };
      // A deleted namespace leaves its entries here.
      if (await tx.get(dueKey)) tx.delete(dueKey);
      return undefined;
    });
    if (start) await new Attempt(this.#deps, start, this.#ended.signal).run(this.#connections, this.#removals);
    if (!(await destinations.has(readerIn(barrier, target.namespaceId), target.destination)))
      this.#connections.close(target.namespaceId, target.destination);
  }
}
