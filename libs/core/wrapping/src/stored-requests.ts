import type { HeldRequest, NamespaceTree, TokenStore } from '@coffer/core-api';
import { namespaceIdOfKey } from '@coffer/core-records';
import { isNamespaceOpen, isWithin } from '@coffer/core-router';
import { loopShare } from '@coffer/kernel';
import type { NamespaceRef } from '@coffer/sdk';
import type { ParsingBackend } from '@coffer/storage';
import { OUTCOMES, parseRecord } from './request-history.ts';
import { RequestIndex } from './request-index.ts';
import type { RequestRecord } from './request-record.ts';
import { WRAPPED, parseWrapped } from './wrapping-service.ts';

interface StoredRequestsDeps {
  /** Read beside the request's transaction, which would conflict with every response that is wrapped meanwhile. */
  readonly backend: Pick<ParsingBackend, 'keys' | 'getParsed' | 'subscribe'>;
  readonly tokens: Pick<TokenStore, 'bySaltedId'>;
  readonly namespaces: () => Pick<NamespaceTree, 'byId' | 'refuseClosed' | 'within'>;
}

/** Lists the requests of a namespace and its open descendants: a policy can require its own groups' approval there. */
export class StoredRequests {
  readonly #deps: StoredRequestsDeps;
  readonly #pending: RequestIndex;
  readonly #closed: RequestIndex;

  constructor(deps: StoredRequestsDeps) {
    this.#deps = deps;
    this.#pending = new RequestIndex(deps, WRAPPED);
    this.#closed = new RequestIndex(deps, OUTCOMES);
  }

  /** Without their data. */
  async *pending(namespace: NamespaceRef): AsyncGenerator<RequestRecord> {
    const keys = await this.#pending.keys();
    yield* this.#read(keys, this.#within(namespace, keys), () => true);
  }

  /** The same for those that match in one namespace, also if it is locked. */
  async *pendingIn({ id }: NamespaceRef, matches: (held: HeldRequest) => boolean): AsyncGenerator<RequestRecord> {
    const keys = await this.#pending.keysIncluding(id);
    yield* this.#read(
      keys,
      [...keys].filter((key) => namespaceIdOfKey(key) === id),
      matches,
    );
  }

  async *#read(
    keys: Set<string>,
    chosen: AsyncIterable<string> | Iterable<string>,
    matches: (held: HeldRequest) => boolean,
  ): AsyncGenerator<RequestRecord> {
    for await (const key of chosen) {
      await loopShare();
      const wrapped = await this.#deps.backend.getParsed(key, parseWrapped);
      if (!wrapped?.held) {
        keys.delete(key);
        continue;
      }
      if (!matches(wrapped.held)) continue;
      const holder = await this.#deps.tokens.bySaltedId(key.slice(key.indexOf(WRAPPED) + WRAPPED.length));
      if (holder) yield { ...wrapped, held: { ...wrapped.held, data: {} }, accessor: holder.accessor };
    }
  }

  async *closed(namespace: NamespaceRef): AsyncGenerator<RequestRecord> {
    const keys = await this.#closed.keys();
    for await (const key of this.#within(namespace, keys)) {
      const record = await this.#deps.backend.getParsed(key, parseRecord);
      if (record) yield record;
      else keys.delete(key);
    }
  }

  stop(): void {
    this.#pending.clear();
    this.#closed.clear();
  }

  async *#within(ancestor: NamespaceRef, keys: ReadonlySet<string>): AsyncGenerator<string> {
    for (const [id, ofNamespace] of Map.groupBy(keys, namespaceIdOfKey)) {
      const namespace = await this.#deps.namespaces().byId(id);
      if (!namespace || !isWithin(namespace, ancestor) || !(await isNamespaceOpen(this.#deps.namespaces(), namespace)))
        continue;
      for (const key of ofNamespace) {
        await loopShare();
        yield key;
      }
    }
  }
}
