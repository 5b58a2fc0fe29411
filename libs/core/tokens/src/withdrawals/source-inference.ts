import type { Router, TokenEntry, TokenSource } from '@coffer/core-api';
import type { MaybePromise } from '@coffer/kernel';
import type { NamespaceRef } from '@coffer/sdk';
import type { ParsingBackend } from '@coffer/storage';
import { lineFrom } from '../ancestors.ts';
import {
  ancestorEntityIdsOf,
  formerMountIds,
  isLoginToken,
  isPlainToken,
  mountSourceId,
  ownSourceIds,
} from './token-sources.ts';

interface InferenceDeps {
  readonly backend: ParsingBackend;
  readonly router: () => Router;
  readonly awaken: (namespace: NamespaceRef) => MaybePromise<void>;
}

/** A batch token's record has no salted ID. */
type TokenRecord = Omit<TokenEntry, 'saltedId'>;

/** Completes the tokens that record no sources: imported ones, and those from before data format 8. */
export class SourceInference {
  readonly #deps: InferenceDeps;
  /** Records are cached until they change, and so are their completed forms. */
  readonly #completed = new WeakMap<TokenRecord, TokenRecord>();

  constructor(deps: InferenceDeps) {
    this.#deps = deps;
  }

  complete<T extends TokenRecord>(record: T): MaybePromise<T> {
    if (record.sources || record.wrapping) return record;
    if (record.parent === '' && isPlainToken(record)) return record;
    return (this.#completed.get(record) as T | undefined) ?? this.#infer(record);
  }

  /** Returns the source IDs of the auth methods that issued a token or one of its ancestors. */
  async authMethodIds(record: TokenRecord): Promise<readonly string[]> {
    const { awaken, backend, router } = this.#deps;
    const line = [record, ...(await lineFrom(backend, record.parent))];
    const ids: string[] = [];
    for (const { namespace, path } of line.filter(isLoginToken)) {
      await awaken(namespace);
      const mount = router().mount(namespace, path);
      if (mount) ids.push(mountSourceId(namespace, mount.prefix));
    }
    return ids;
  }

  async #infer<T extends TokenRecord>(record: T): Promise<T> {
    const ancestors = await lineFrom(this.#deps.backend, record.parent);
    const sources: TokenSource[] = [];
    for (const token of [record, ...ancestors]) {
      sources.push(...(token.sources ?? (await this.#ownSources(token))));
      if (token.sources) break;
    }
    const completed: T =
      sources.length === 0 ? record : Object.freeze({ ...record, sources, ...ancestorEntityIdsOf(record, ancestors) });
    this.#completed.set(record, completed);
    return completed;
  }

  async #ownSources(token: TokenRecord): Promise<readonly TokenSource[]> {
    const { awaken, router } = this.#deps;
    const { namespace, path } = token;
    if (isPlainToken(token)) return [];
    await awaken(namespace);
    const mount = router().mount(namespace, path);
    const ids = mount ? ownSourceIds(mount, token) : formerMountIds(namespace, path);
    return ids.map((id) => ({ id }));
  }
}
