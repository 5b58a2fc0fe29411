import type { Owner } from '@coffer/core-api';
import type { JsonObject, NamespaceRef } from '@coffer/sdk';

/** Asks for the copies of a rotated value. */
export interface CopyQuery {
  /** Of the rotation. */
  readonly namespace: NamespaceRef;
  /** Of the rotated secret's mount. */
  readonly accessor: string;
  readonly name: string;
  /** It chose who supplies the values, so they count against its limit on guesses. */
  readonly owner: Owner;
  /** Otherwise any writer of the secret may have chosen the former value. */
  readonly isFromEndpoint: boolean;
  /** By the keys of the secret. */
  readonly former: JsonObject;
  /** What the former value shares with this stays valid, and makes no copy. */
  readonly replacement: JsonObject;
}

export interface CurrentCopy {
  readonly namespace: NamespaceRef;
  /** In the API, within the namespace. */
  readonly path: string;
  /** It is in a write to that path, which awaits approval. */
  readonly isPending: boolean;
}

export interface FoundCopies {
  /** The first few. */
  readonly copies: readonly CurrentCopy[];
  /** Why copies may be missing. It names no mount. */
  readonly gap: string | undefined;
}

/** The incidents implement it. It is declared here because they import this package. */
export interface CopyFinder {
  /**
   * Searches the current versions of KV secrets, the settings, roles and pending writes of each query's namespace and
   * those below it. For generated keys, it searches all other namespaces too. It reads the whole cluster once, for any
   * number of queries, and has no time limit.
   *
   * @returns the results, by the keys of the queries
   * @throws the signal's reason
   */
  currentCopies(
    queries: ReadonlyMap<string, CopyQuery>,
    signal: AbortSignal,
  ): Promise<ReadonlyMap<string, FoundCopies>>;
}

declare module '@coffer/core-api' {
  interface KnownParts {
    readonly incidents: CopyFinder;
  }
}
