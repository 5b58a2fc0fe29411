import type { MountEntry, Mounts, NamespaceTree, PluginSource } from '@coffer/core-api';
import { MOUNT_RECORDS, encodeJson, isRecordOf, storagePrefixOf } from '@coffer/core-records';
import { loopShare, trustedMs } from '@coffer/kernel';
import type { CancelTimer, Log } from '@coffer/kernel';
import { EXPIRY_PREFIX, ROOT_NAMESPACE, expiryChanges } from '@coffer/sdk';
import type { SecretTree } from '@coffer/sdk';
import type { AppliedBatch } from '@coffer/storage';
import { ExpiryIndex } from './expiry-index.ts';
import type { ExpiryCounts, ExpiryIndexDeps } from './expiry-index.ts';

/** Exists once the secrets of all mounts are indexed. From then on, each write keeps the indexes current. */
export const EXPIRY_INDEXED_RECORD = 'core/secret-expiry-indexed';
const ROUND_MS = 10_000;
const RETRY_MS = 60_000;

export interface ExpiryMonitorDeps extends ExpiryIndexDeps {
  readonly mounts: () => Pick<Mounts, 'stillServes' | 'live'>;
  readonly namespaces: () => Pick<NamespaceTree, 'mountsWithin'>;
  readonly plugins: Pick<PluginSource, 'engine'>;
  readonly log: Log;
}

interface WatchedMount {
  entry: MountEntry;
  needsRebuild: boolean;
  /** When to visit it next, in wall-clock milliseconds. */
  dueMs: number;
  counts?: ExpiryCounts | undefined;
}

/**
 * Advances the expiry indexes of all mounts, for one term of the active node. It is no task of the engine, which would
 * keep every namespace with such a mount loaded. It reads each mount table once, and then only what changed or is due.
 */
export class ExpiryMonitor {
  readonly #deps: ExpiryMonitorDeps;
  readonly #stopped = new AbortController();
  /** Mounts that may have dates, by UUID. */
  readonly #watched = new Map<string, WatchedMount>();
  /** UUIDs of mounts whose entry or dates changed since the last round. */
  readonly #changed = new Set<string>();
  /** Undefined until all mount tables are read. */
  #found: { isIndexed: boolean } | undefined;
  #cancel: CancelTimer | undefined;

  constructor(deps: ExpiryMonitorDeps) {
    this.#deps = deps;
  }

  start(delayMs = ROUND_MS): void {
    const { clock, log } = this.#deps;
    const { signal } = this.#stopped;
    if (signal.aborted) return;
    this.#cancel = clock.after(delayMs, () => {
      this.#round().then(
        () => this.start(),
        (error: unknown) => {
          if (!signal.aborted) log.warn('failed to check the expiry dates of secrets; retrying', { error });
          this.start(RETRY_MS);
        },
      );
    });
  }

  stop(): void {
    this.#stopped.abort();
    this.#cancel?.();
  }

  /** The mounts that have dates. */
  counts(): readonly { readonly entry: MountEntry; readonly counts: ExpiryCounts }[] {
    return [...this.#watched.values()].flatMap(({ entry, counts }) => (counts ? [{ entry, counts }] : []));
  }

  applied({ keys }: AppliedBatch): void {
    for (const key of keys) {
      if (key.includes(expiryChanges.prefix)) this.#changed.add(key.split('/', 2)[1] ?? '');
      else if (isRecordOf(key, MOUNT_RECORDS)) this.#changed.add(key.slice(key.lastIndexOf('/') + 1));
    }
  }

  async #round(): Promise<void> {
    const { clock, mounts, transactor } = this.#deps;
    const found = (this.#found ??= await this.#findMounts());
    for (const uuid of this.#changed) {
      const watched = this.#watched.get(uuid);
      const entry = mounts().live(uuid)?.entry ?? watched?.entry;
      if (entry) this.#watched.set(uuid, { needsRebuild: !found.isIndexed, ...watched, entry, dueMs: 0 });
    }
    this.#changed.clear();
    for (const mount of this.#watched.values()) if (mount.dueMs <= trustedMs(clock)) await this.#visit(mount);

    if (found.isIndexed || this.#watched.values().some(({ needsRebuild }) => needsRebuild)) return;
    await transactor.run((transaction) => {
      this.#stopped.signal.throwIfAborted();
      transaction.put(EXPIRY_INDEXED_RECORD, encodeJson(true));
    });
    found.isIndexed = true;
  }

  async #findMounts(): Promise<{ isIndexed: boolean }> {
    const { barrier, namespaces } = this.#deps;
    const isIndexed = (await barrier.get(EXPIRY_INDEXED_RECORD)) !== undefined;
    for await (const entry of namespaces().mountsWithin(ROOT_NAMESPACE)) {
      this.#stopped.signal.throwIfAborted();
      const tree = await this.#treeOf(entry);
      if (!tree) continue;
      if ((await this.#hasKeys(entry, EXPIRY_PREFIX)) || (!isIndexed && (await this.#hasKeys(entry, tree.prefix))))
        this.#watched.set(entry.uuid, { entry, needsRebuild: !isIndexed, dueMs: 0 });
    }
    return { isIndexed };
  }

  async #hasKeys(entry: MountEntry, prefix: string): Promise<boolean> {
    const from = storagePrefixOf(entry) + prefix;
    return (await this.#deps.barrier.keys({ from, to: `${from}\u{10ffff}`, limit: 1 })).length > 0;
  }

  /** Undefined for a type without expiry dates. The mount need not be loaded. */
  async #treeOf({ table, type, options, external }: MountEntry): Promise<SecretTree | undefined> {
    if (table !== 'secret' || external) return undefined;
    const engine = await this.#deps.plugins.engine(table, type);
    const tree = (engine?.forOptions?.(options) ?? engine)?.secrets;
    return tree?.expiryEvents && tree;
  }

  /** A mount that fails is retried later, and delays no other. */
  async #visit(mount: WatchedMount): Promise<void> {
    const { clock, log, mounts } = this.#deps;
    const { signal } = this.#stopped;
    const entry = (mount.entry = mounts().live(mount.entry.uuid)?.entry ?? mount.entry);
    try {
      await loopShare();
      const tree = await this.#treeOf(entry);
      if (tree) {
        const index = new ExpiryIndex(this.#deps, entry, tree, signal);
        if (mount.needsRebuild) await index.rebuild();
        mount.needsRebuild = false;
        mount.dueMs = await index.advance();
        mount.counts = await index.counts();
      }
      if (!mount.counts) this.#watched.delete(entry.uuid);
    } catch (error) {
      signal.throwIfAborted();
      mount.dueMs = trustedMs(clock) + RETRY_MS;
      const path = entry.namespace.path + entry.path;
      log.warn('failed to check the expiry dates of a mount; retrying', { mount: path, error });
    }
  }
}
