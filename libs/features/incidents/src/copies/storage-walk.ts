import type { KnownParts, LiveMount } from '@coffer/core-api';
import { staticCredentialsOf } from '@coffer/core-engine-host';
import type { StaticCredentials } from '@coffer/core-engine-host';
import { inParallel, loopShare } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { RequestError, recordKeys } from '@coffer/sdk';
import type { NamespaceRef, SecretTree } from '@coffer/sdk';
import type { StoredSecret } from '../exposure-marks.ts';
import { mountHolders, partHolders } from './holders.ts';
import type { Holder, HolderDeps } from './holders.ts';

export interface StorageWalkDeps extends HolderDeps, Pick<KnownParts, 'mounts' | 'namespaces'> {
  readonly clock: Clock;
}

/** What a search does with each object. A `RequestError` makes the walk skip the rest of that mount. */
export interface Visitor {
  /** Whether it also gets what no application is configured by: notes, revisions, and what tokens hold. */
  readonly includesUnused: boolean;
  /** Several run at a time. */
  readonly secret: (secret: StoredSecret) => Promise<void>;
  /** Follows the secrets of a mount. */
  readonly tree?: (mount: LiveMount, tree: SecretTree) => Promise<void>;
  readonly holder: (holder: Holder) => void | Promise<void>;
  readonly staticRole?: (mount: LiveMount, credentials: StaticCredentials) => void;
}

/** Visits all that may hold a copy of a value, in a namespace and those below it. */
export class StorageWalk {
  /** The mounts of secrets engines, also those that have nothing to search. */
  readonly engines: LiveMount[] = [];
  /** The mounts that could not be read, each with the cause. */
  readonly skipped = new Map<LiveMount, string>();
  /** The mounts of external plugins, whose storage has an unknown form. */
  readonly external: LiveMount[] = [];
  /** The deadline has ended the walk. */
  isCutShort = false;
  readonly #deps: StorageWalkDeps;
  readonly #visitor: Visitor;
  readonly #deadlineMs: number;
  readonly #signal: AbortSignal;

  /** @param deadlineMs on the monotonic clock */
  constructor(deps: StorageWalkDeps, visitor: Visitor, deadlineMs: number, signal: AbortSignal) {
    this.#deps = deps;
    this.#visitor = visitor;
    this.#deadlineMs = deadlineMs;
    this.#signal = signal;
  }

  /** @throws the signal's reason */
  async run(within: NamespaceRef): Promise<void> {
    const { mounts, namespaces, router } = this.#deps;
    for await (const namespace of this.#untilLate(namespaces.within(within))) {
      await mounts.awaken(namespace);
      for (const mount of router.all(namespace))
        await (mount.partOfCore ? this.#visitSettings(mount) : this.#visitMount(mount));
      await this.#visitHolders(partHolders(this.#deps, namespace, this.#visitor.includesUnused));
    }
  }

  async *#untilLate<T>(items: AsyncIterable<T>): AsyncGenerator<T> {
    for await (const item of items) {
      this.#signal.throwIfAborted();
      this.isCutShort ||= this.#deps.clock.monotonicMs() >= this.#deadlineMs;
      if (this.isCutShort) return;
      const turn = loopShare();
      if (turn) await turn;
      yield item;
    }
  }

  async #visitHolders(holders: AsyncIterable<Holder>): Promise<void> {
    for await (const holder of this.#untilLate(holders))
      if (this.#visitor.includesUnused || holder.kind !== 'wrapped-response') await this.#visitor.holder(holder);
  }

  #visitSettings(mount: LiveMount): Promise<void> {
    return this.#visitHolders(mountHolders(mount, this.#visitor.includesUnused));
  }

  async #visitMount(mount: LiveMount): Promise<void> {
    const { entry, type, unavailable } = mount;
    if (entry.table === 'secret') this.engines.push(mount);
    if (entry.external) return void this.external.push(mount);
    if (unavailable !== undefined || mount.behind) return void this.skipped.set(mount, 'it is unavailable');
    if (entry.tainted) return void this.skipped.set(mount, 'it is being moved or disabled');
    try {
      if (type.secrets) await this.#visitTree(mount, type.secrets);
      await this.#visitSettings(mount);
      await this.#visitStaticRoles(mount);
    } catch (error) {
      if (!(error instanceof RequestError) || this.#signal.aborted) throw error;
      this.skipped.set(mount, `reading it failed (${error.code})`);
    }
  }

  async #visitTree(mount: LiveMount, tree: SecretTree): Promise<void> {
    const names = this.#untilLate(recordKeys(mount.context.view, tree.prefix));
    await inParallel(names, (name) => this.#visitor.secret({ mount, tree, name }));
    await this.#visitor.tree?.(mount, tree);
  }

  async #visitStaticRoles(mount: LiveMount): Promise<void> {
    const { staticRole } = this.#visitor;
    if (!staticRole) return;
    for await (const credentials of this.#untilLate(staticCredentialsOf(mount))) staticRole(mount, credentials);
  }
}
