import type { NamespaceTree } from '@coffer/core-api';
import { changedFolders, isRecordOf, keyPages, placeOf } from '@coffer/core-records';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import type { Backend } from '@coffer/storage';

const KEYS_PER_PAGE = 500;
/** Bounds the memory while nobody lists: after so many changes, the next list scans again. */
const CHANGES_MAX = 100_000;

const ALL = '*';

interface Index {
  readonly keys: Set<string>;
  /** By the ID of a namespace, or `ALL`. */
  readonly scans: Map<string, Promise<void>>;
  readonly unsubscribe: () => void;
}

export interface RequestIndexDeps {
  readonly backend: Pick<Backend, 'keys' | 'subscribe'>;
  readonly namespaces: () => Pick<NamespaceTree, 'within'>;
}

/**
 * The storage keys, below one prefix in any namespace, that may hold a request. Each open web UI polls the list of
 * requests, which must not visit every namespace and wrapped response. Built at first use, and kept in memory.
 */
export class RequestIndex {
  readonly #deps: RequestIndexDeps;
  readonly #prefix: string;
  #current: Index | undefined;

  constructor(deps: RequestIndexDeps, prefix: string) {
    this.#deps = deps;
    this.#prefix = prefix;
  }

  /** The caller deletes those that hold no request. Keys are never reused, so they will not hold one later. */
  keys(): Promise<Set<string>> {
    return this.#scanned(ALL, (keys) => this.#scanTree(ROOT_NAMESPACE, keys));
  }

  /** As `keys`, but complete only for one namespace: a deletion must not wait for a scan of all. */
  keysIncluding(namespaceId: string): Promise<Set<string>> {
    return this.#scanned(namespaceId, (keys) => this.#scan(namespaceId, keys));
  }

  async #scanned(scope: string, scan: (keys: Set<string>) => Promise<void>): Promise<Set<string>> {
    const { keys, scans } = (this.#current ??= this.#follow());
    if (!scans.has(scope)) scans.set(scope, scan(keys));
    try {
      await scans.get(scope);
      return keys;
    } catch (error) {
      this.clear();
      throw error;
    }
  }

  #follow(): Index {
    const keys = new Set<string>();
    let changes = 0;
    const unsubscribe = this.#deps.backend.subscribe((batch) => {
      const isIndexed = (name: string): boolean => isRecordOf(name, this.#prefix);
      const changed = changedFolders(batch.keys).some(isIndexed) ? batch.keys.filter(isIndexed) : [];
      for (const key of changed) keys.add(key);
      changes += changed.length;
      if (batch.everything || changes > CHANGES_MAX) this.clear();
    });
    return { keys, scans: new Map(), unsubscribe };
  }

  clear(): void {
    this.#current?.unsubscribe();
    this.#current = undefined;
  }

  async #scan(namespaceId: string, keys: Set<string>): Promise<void> {
    for await (const page of keyPages(this.#deps.backend, placeOf(namespaceId) + this.#prefix, KEYS_PER_PAGE))
      for (const key of page) keys.add(key);
  }

  async #scanTree(namespace: NamespaceRef, keys: Set<string>): Promise<void> {
    for await (const { id } of this.#deps.namespaces().within(namespace)) await this.#scan(id, keys);
  }
}
