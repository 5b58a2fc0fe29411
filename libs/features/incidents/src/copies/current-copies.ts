/* The search for copies that precedes the revocation of a rotated value. */
import { ValueFinder, leavesOf, secretValuesOf, unguessableMatches } from '@coffer/byte-tools';
import type { Leaf } from '@coffer/byte-tools';
import { isWithin } from '@coffer/core-router';
import type { CopyQuery, CurrentCopy, FoundCopies } from '@coffer/feature-kv-rotation';
import { loopShare } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { JsonObject, NamespaceRef } from '@coffer/sdk';
import type { StoredSecret } from '../exposure-marks.ts';
import { credentialsOf, isDistinct, isKey, isLong } from '../leaked-values.ts';
import { hasNoGuesses } from './guess-limits.ts';
import type { GuessLimits } from './guess-limits.ts';
import type { Holder } from './holders.ts';
import { StorageWalk } from './storage-walk.ts';
import type { StorageWalkDeps } from './storage-walk.ts';

/** Of one query. Its record keeps them. */
const COPIES_MAX = 20;
const MOUNT_SKIPPED = 'a mount of this namespace or one below it could not be read';

interface Search {
  readonly key: string;
  readonly query: CopyQuery;
  readonly values: readonly string[];
  /** By namespace and path. */
  readonly copies: Map<string, CurrentCopy>;
  readonly limit: string | undefined;
}

/** The credentials of a former value that its replacement does not share, or else its whole values. */
function valuesOf({ former, replacement }: CopyQuery): readonly string[] {
  const staying = new Set(credentialsOf(replacement));
  const credentials = credentialsOf(former).filter((credential) => !staying.has(credential));
  if (credentials.length > 0) return credentials;
  return leavesOf(former)
    .map(({ text }) => text)
    .filter(isDistinct);
}

async function searchOf(limits: GuessLimits, key: string, query: CopyQuery): Promise<Search> {
  const values = valuesOf(query);
  const limit = await limits.limitOfRotated(query, values);
  return { key, query, values: limit === undefined ? values : [], copies: new Map(), limit };
}

/** Undefined if the secret is deleted. */
async function currentDataOf({ mount, tree, name }: StoredSecret): Promise<JsonObject | null | undefined> {
  const { view, clock } = mount.context;
  if (tree.rotatable) return (await tree.rotatable.current(view, name, clock.nowMs()))?.data;
  return (await tree.take(view, name))?.versions.at(-1)?.data;
}

/**
 * One walk for any number of queries. A rotation's owner chooses its values and sees the outcome, so they are compared
 * as the guesses of a caller who may read nothing. Short ones are therefore found only in their own secret. Outside the
 * rotation's namespace and those below it, only generated keys count: no tenant can guess those of another.
 *
 * Cubbyholes and wrapped responses do not count, or any reader could keep a key valid for ever.
 */
export class CurrentCopies {
  readonly #deps: StorageWalkDeps;
  readonly #searches: readonly Search[];
  readonly #searchesByValue = new Map<string, Search[]>();
  readonly #finder: ValueFinder;
  readonly #hasShortValues: boolean;

  private constructor(deps: StorageWalkDeps, searches: readonly Search[]) {
    this.#deps = deps;
    this.#searches = searches;
    for (const search of searches)
      for (const value of search.values) this.#searchesByValue.getOrInsert(value, []).push(search);
    this.#finder = new ValueFinder(this.#searchesByValue.keys().filter(isLong));
    this.#hasShortValues = !this.#searchesByValue.keys().every(isLong);
  }

  /** See `CopyFinder.currentCopies`. */
  static async find(
    deps: StorageWalkDeps & { readonly guessLimits: GuessLimits },
    queries: ReadonlyMap<string, CopyQuery>,
    signal: AbortSignal,
  ): Promise<ReadonlyMap<string, FoundCopies>> {
    const searches: Search[] = [];
    for (const [key, query] of queries) searches.push(await searchOf(deps.guessLimits, key, query));
    return new CurrentCopies(deps, searches).#run(signal);
  }

  async #run(signal: AbortSignal): Promise<ReadonlyMap<string, FoundCopies>> {
    const visitor = {
      includesUnused: false,
      secret: (secret: StoredSecret) => this.#searchSecret(secret),
      holder: (holder: Holder) => this.#searchHolder(holder),
    };
    const walk = new StorageWalk(this.#deps, visitor, Infinity, signal);
    if (this.#searchesByValue.size > 0) await walk.run(ROOT_NAMESPACE);
    const resultOf = ({ query, copies, limit }: Search): FoundCopies => {
      // Another tenant must not hold a revocation up by breaking its own mount.
      const hasSkipped = walk.skipped.keys().some(({ entry }) => isWithin(entry.namespace, query.namespace));
      return { copies: [...copies.values()], gap: limit ?? (hasSkipped ? MOUNT_SKIPPED : undefined) };
    };
    return new Map(this.#searches.map((search) => [search.key, resultOf(search)]));
  }

  async #searchSecret(secret: StoredSecret): Promise<void> {
    const { mount, tree, name } = secret;
    const copy = { namespace: mount.entry.namespace, path: mount.prefix + tree.readPaths(name)[0], isPending: false };
    const isOwn = ({ query }: Search): boolean => query.accessor === mount.entry.accessor && query.name === name;
    for (const leaf of leavesOf(await currentDataOf(secret))) {
      const turn = loopShare();
      if (turn) await turn;
      this.#add(copy, this.#searchesIn(leaf, copy.namespace));
      if (this.#hasShortValues) this.#add(copy, this.#searchesFor(secretValuesOf(leaf)).filter(isOwn));
    }
  }

  #searchHolder({ kind, namespace, path, record }: Holder): void {
    const copy = { namespace, path, isPending: kind === 'pending-write' };
    for (const leaf of leavesOf(record)) this.#add(copy, this.#searchesIn(leaf, copy.namespace));
  }

  #searchesIn({ text }: Leaf, namespace: NamespaceRef): readonly Search[] {
    const found = this.#finder.valuesIn(text);
    if (found.size === 0) return [];
    const unguessable = this.#finder.valuesIn(text, unguessableMatches);
    const counts = (value: string, { query }: Search): boolean => {
      const isInScope = isKey(value) || isWithin(namespace, query.namespace);
      return isInScope && (unguessable.has(value) || hasNoGuesses(query));
    };
    return [...found].flatMap((value) => this.#searchesFor([value]).filter((search) => counts(value, search)));
  }

  #searchesFor(values: readonly string[]): readonly Search[] {
    return values.flatMap((value) => this.#searchesByValue.get(value) ?? []);
  }

  #add(copy: CurrentCopy, searches: readonly Search[]): void {
    for (const { copies } of searches)
      if (copies.size < COPIES_MAX) copies.getOrInsert(copy.namespace.path + copy.path, copy);
  }
}
