/*
 * Adds older records to an index, once the data format allows that index. This is no migration, because those run
 * while an older node may still write and delete the records.
 */
import type { NamespaceTree } from '@coffer/core-api';
import { DATA_FORMAT_RECORD, encodeJson, formatAllows, keyPages } from '@coffer/core-records';
import { loopShare } from '@coffer/kernel';
import type { CancelTimer, Clock, Log } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import type { AppliedBatch, ParsingBackend, Transaction, Transactor } from '@coffer/storage';

/** The records that one transaction indexes. A write to any of them makes it run again. */
const PAGE = 32;
const RETRY_MS = 60_000;

export interface IndexBackfillDeps {
  readonly backend: ParsingBackend;
  readonly transactor: Transactor;
  readonly clock: Clock;
  readonly log: Log;
  readonly namespaces: () => Pick<NamespaceTree, 'within'>;
}

export interface BackfilledIndex {
  /** Once the data format allows it, each new record must be written with its index entries. */
  readonly feature: Parameters<typeof formatAllows>[1];
  /** The key that exists once all older records are in the index. */
  readonly completeRecord: string;
  /** Returns the prefix of the keys to visit in a namespace. */
  readonly prefixIn: (namespaceId: string) => string;
  /** Indexes the record of one key. That record may be indexed already, or deleted. */
  readonly add: (tx: Transaction, key: string, namespace: NamespaceRef) => Promise<void>;
}

/** Completes one index in the background, on the active node. */
export class IndexBackfill {
  readonly #deps: IndexBackfillDeps;
  readonly #index: BackfilledIndex;
  /** Set on the active node. */
  #leadership: AbortController | undefined;
  #cancelRetry: CancelTimer | undefined;

  constructor(deps: IndexBackfillDeps, index: BackfilledIndex) {
    this.#deps = deps;
    this.#index = index;
  }

  /** Replaces a backfill that is under way. */
  activate(): void {
    const { clock, log } = this.#deps;
    this.deactivate();
    this.#leadership = new AbortController();
    const { signal } = this.#leadership;
    this.#run(signal).catch((error: unknown) => {
      if (signal.aborted) return;
      log.warn('failed to add older records to an index; trying again', { index: this.#index.feature, error });
      this.#cancelRetry = clock.after(RETRY_MS, () => this.activate());
    });
  }

  deactivate(): void {
    this.#leadership?.abort();
    this.#leadership = undefined;
    this.#cancelRetry?.();
  }

  applied({ keys, everything }: AppliedBatch): void {
    if (this.#leadership && (everything || keys.includes(DATA_FORMAT_RECORD))) this.activate();
  }

  /** Until this is true, a search must not rely on the index. */
  async isComplete(): Promise<boolean> {
    return (await this.#deps.backend.get(this.#index.completeRecord)) !== undefined;
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { backend, namespaces, transactor } = this.#deps;
    if ((await this.isComplete()) || !(await formatAllows(backend, this.#index.feature))) return;
    for await (const namespace of namespaces().within(ROOT_NAMESPACE)) await this.#backfillNamespace(namespace, signal);
    await transactor.run((tx) => {
      signal.throwIfAborted();
      tx.put(this.#index.completeRecord, encodeJson(true));
    });
  }

  async #backfillNamespace(namespace: NamespaceRef, signal: AbortSignal): Promise<void> {
    const { backend, transactor } = this.#deps;
    for await (const keys of keyPages(backend, this.#index.prefixIn(namespace.id), PAGE)) {
      await loopShare();
      await transactor.run(async (tx) => {
        signal.throwIfAborted();
        for (const key of keys) await this.#index.add(tx, key, namespace);
      });
    }
  }
}
