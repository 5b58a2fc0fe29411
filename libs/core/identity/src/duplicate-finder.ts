import type { NamespaceTree, Router } from '@coffer/core-api';
import { namespaceIdOfKey } from '@coffer/core-records';
import { loopShare } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { AppliedBatch, ParsingBackend } from '@coffer/storage';
import { aliasMount, aliasesNamed } from './alias-lookup.ts';
import type { KnownAlias } from './alias-lookup.ts';
import { entitiesById, entityAliases } from './entities.ts';
import { parseIds } from './records.ts';

interface Deps {
  readonly backend: ParsingBackend;
  readonly router: () => Router;
  readonly namespaces: () => Pick<NamespaceTree, 'within'>;
}

/** The next ones are found when these have been merged. */
const ADDRESSES_PER_NAMESPACE_MAX = 50;

const isAddressKey = (key: string): boolean => key.includes('@') && entityAliases.isNameKey(key);

/**
 * Finds the addresses that several entities have. Conditions ask every few seconds, so it reads the index of alias
 * names once, and from then on only the keys that have changed or had duplicates.
 */
export class DuplicateFinder {
  readonly #deps: Deps;
  #search: { readonly keys: Set<string>; readonly scanned: Promise<void> } | undefined;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Returns the aliases of each such address, oldest first. @throws StorageError */
  async find(): Promise<readonly (readonly KnownAlias[])[]> {
    const { keys, scanned } = (this.#search ??= this.#start());
    try {
      await scanned;
    } catch (error) {
      this.reset();
      throw error;
    }
    const found: (readonly KnownAlias[])[] = [];
    for (const ofNamespace of Map.groupBy(keys, namespaceIdOfKey).values()) {
      const countMax = found.length + ADDRESSES_PER_NAMESPACE_MAX;
      for (const key of ofNamespace) {
        if (found.length === countMax) break;
        await loopShare();
        const aliases = await this.#duplicatesAt(key);
        if (aliases) found.push(aliases);
        else keys.delete(key);
      }
    }
    return found;
  }

  /** A primary cluster that runs an earlier release can still replicate new duplicates. */
  applied({ keys, everything }: AppliedBatch): void {
    if (everything) this.reset();
    if (!this.#search) return;
    for (const key of keys) if (isAddressKey(key)) this.#search.keys.add(key);
  }

  /** Stops following changes. The next search reads the index again. */
  reset(): void {
    this.#search = undefined;
  }

  #start(): { readonly keys: Set<string>; readonly scanned: Promise<void> } {
    const keys = new Set<string>();
    return { keys, scanned: this.#scan(keys) };
  }

  async #scan(sharedKeys: Set<string>): Promise<void> {
    const { backend, namespaces } = this.#deps;
    for await (const namespace of namespaces().within(ROOT_NAMESPACE))
      for await (const keys of entityAliases.nameKeys(backend, namespace.id)) {
        await loopShare();
        for (const key of keys.filter(isAddressKey)) if ((await this.#ownerIds(key)).length > 1) sharedKeys.add(key);
      }
  }

  async #ownerIds(key: string): Promise<readonly string[]> {
    return (await this.#deps.backend.getParsed(key, parseIds)) ?? [];
  }

  /** Opaque IDs that differ in case alone share a key too, but are no duplicates. */
  async #duplicatesAt(key: string): Promise<readonly KnownAlias[] | undefined> {
    const { backend, router } = this.#deps;
    const accessor = key.split('/').at(-2) ?? '';
    const mount = aliasMount(router(), namespaceIdOfKey(key), accessor);
    for (const { aliases } of await entitiesById(backend, await this.#ownerIds(key))) {
      const own = aliases.find(({ mountAccessor }) => mountAccessor === accessor);
      const same = own ? await aliasesNamed(backend, mount, own.name) : [];
      if (same.length > 1) return same.sort((one, other) => one.alias.createdMs - other.alias.createdMs);
    }
    return undefined;
  }
}
