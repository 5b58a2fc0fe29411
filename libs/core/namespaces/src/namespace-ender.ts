import { DueQueue, EMPTY } from '@coffer/core-scheduler';
import type { Mounts } from '@coffer/core-api';
import { NO_JITTER, backoffMs } from '@coffer/kernel';
import type { Clock, Log, MaybePromise } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import { StorageError } from '@coffer/storage';
import type { AppliedBatch, ParsingBackend, Transaction, Transactor } from '@coffer/storage';
import { encode, endingOf, endings, parseNamespace, recordKey, splitPath } from './records.ts';

export interface NamespaceEnderDeps {
  readonly backend: ParsingBackend;
  readonly transactor: Transactor;
  readonly clock: Clock;
  readonly log: Log;
  readonly mounts: Pick<Mounts, 'clear'>;
  /** Removes references to its records, while those can still be read. */
  readonly beforeClear?: (namespace: NamespaceRef) => Promise<void>;
  /** Removes what others keep of a namespace outside of its place. */
  readonly gone: (tx: Transaction, namespace: NamespaceRef) => MaybePromise<void>;
}

const FIRST_PAUSE_MS = 5000;
const PAUSE_MS_MAX = 5 * 60_000;

/**
 * Removes, on the active node, namespaces that end: leases, tokens, mounts, then all else that lies in their places.
 * Each step may be repeated. What fails is told with the namespace and tried again, here or by the next active node.
 */
export class NamespaceEnder {
  readonly #deps: NamespaceEnderDeps;
  readonly #queue: DueQueue;

  constructor(deps: NamespaceEnderDeps) {
    this.#deps = deps;
    this.#queue = new DueQueue({
      reader: deps.backend,
      clock: deps.clock,
      log: deps.log,
      index: endings,
      // An operator has asked for each deletion.
      workOf: () => 'maintenance',
      settle: (name, dueMs) => this.#settle(name, dueMs),
    });
  }

  start(): void {
    this.#queue.start();
  }

  stop(): void {
    this.#queue.stop();
  }

  applied(batch: AppliedBatch): void {
    this.#queue.applied(batch);
  }

  async #settle(name: string, dueMs: number): Promise<void> {
    const { parent, namespace } = endingOf(name);
    const { transactor, mounts, gone, log } = this.#deps;
    const key = recordKey(parent, splitPath(namespace.path).name);
    try {
      await this.#deps.beforeClear?.(namespace);
      await mounts.clear(namespace);
    } catch (error) {
      // Another node goes on.
      if (error instanceof StorageError) throw error;
      log.warn('failed to delete a namespace; retrying', { namespace: namespace.path, error });
      return this.#postpone(name, key, dueMs, error);
    }
    await transactor.run(async (tx) => {
      await gone(tx, namespace);
      tx.delete(key);
      tx.delete(endings.key(dueMs, name));
    });
    log.info('namespace deleted', { namespace: namespace.path });
  }

  #postpone(name: string, key: string, dueMs: number, error: unknown): Promise<void> {
    const { transactor, clock } = this.#deps;
    return transactor.run(async (tx) => {
      const record = await tx.getParsed(key, parseNamespace);
      const attempts = (record?.ending?.attempts ?? 0) + 1;
      const nextMs = clock.nowMs() + backoffMs(attempts - 1, FIRST_PAUSE_MS, PAUSE_MS_MAX, NO_JITTER);
      // Clients read it. What an engine or a database says of itself is for the log.
      const text = error instanceof RequestError ? error.message : 'internal error: see the server log';
      if (record) tx.put(key, encode({ ...record, ending: { dueMs: nextMs, attempts, error: text } }));
      tx.delete(endings.key(dueMs, name));
      tx.put(endings.key(nextMs, name), EMPTY);
    });
  }
}
