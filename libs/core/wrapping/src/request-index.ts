import type { NamespaceTree } from '@coffer/core-api';
import { changedFolders, isRecordOf, keyPages, placeOf } from '@coffer/core-records';
import { isNowhere } from '@coffer/core-router';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import type { Backend } from '@coffer/storage';

const KEYS_PER_PAGE = 500;
/** Bounds the memory while nobody lists: after so many changes, the next list scans again. */
const CHANGES_MAX = 100_000;

export interface RequestIndexDeps {
  readonly backend: Pick<Backend, 'keys' | 'subscribe'>;
  readonly namespaces: () => Pick<NamespaceTree, 'childNames' | 'resolve'>;
}

/**
 * The storage keys, below one prefix in any namespace, that may hold a request. Each open web UI polls the list of
 * requests, which must not visit every namespace and wrapped response. Built at first use, and kept in memory.
 */
export class RequestIndex {
  readonly #deps: RequestIndexDeps;
  readonly #prefix: string;
  #current: { readonly keys: Promise<Set<string>>; readonly unsubscribe: () => void } | undefined;

  constructor(deps: RequestIndexDeps, prefix: string) {
    this.#deps = deps;
    this.#prefix = prefix;
  }

  /** The caller deletes those that hold no request. Keys are never reused, so they will not hold one later. */
  async keys(): Promise<Set<string>> {
    if (this.#current) return this.#current.keys;
    const keys = new Set<string>();
    let changes = 0;
    const unsubscribe = this.#deps.backend.subscribe((batch) => {
      const isIndexed = (name: string): boolean => isRecordOf(name, this.#prefix);
      const changed = changedFolders(batch.keys).some(isIndexed) ? batch.keys.filter(isIndexed) : [];
      for (const key of changed) keys.add(key);
      changes += changed.length;
      if (batch.everything || changes > CHANGES_MAX) this.clear();
    });
    this.#current = { keys: this.#scan(ROOT_NAMESPACE, keys), unsubscribe };
    try {
      return await this.#current.keys;
    } catch (error) {
      this.clear();
      throw error;
    }
  }

  clear(): void {
    this.#current?.unsubscribe();
    this.#current = undefined;
  }

  async #scan(namespace: NamespaceRef, keys: Set<string>): Promise<Set<string>> {
    const { backend, namespaces } = this.#deps;
    for await (const page of keyPages(backend, placeOf(namespace.id) + this.#prefix, KEYS_PER_PAGE))
      for (const key of page) keys.add(key);
    for (const name of await namespaces().childNames(namespace)) {
      const { namespace: child } = await namespaces().resolve(`${namespace.path}${name}/`, '');
      if (!isNowhere(child)) await this.#scan(child, keys);
    }
    return keys;
  }
}
