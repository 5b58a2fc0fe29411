import { sleep } from '@coffer/kernel';
import type { CancelTimer, Clock, Log, MaybePromise, SerialQueue } from '@coffer/kernel';
import { BarrierError } from '@coffer/barrier';
import type { Barrier } from '@coffer/barrier';
import { parseFrozen } from '@coffer/core-records';
import type { MountEntry, Mounts } from '@coffer/core-api';
import { ROOT_NAMESPACE, RequestError } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import { AT_WORK, mountOfRecord, mountRecordKey, mountRecordsOf } from './mount-record.ts';
import { hasWork } from './new-entry.ts';
import type { RunningMounts } from './running-mounts.ts';

export interface StoredMountsDeps {
  readonly barrier: Barrier;
  readonly clock: Clock;
  readonly log: Log;
  readonly running: RunningMounts;
  /** Turns of the tables. */
  readonly turns: SerialQueue;
}

const FOLLOW_AGAIN_MS = 1000;
/** Namespaces that are woken at the same time after a start. */
const WOKEN_AT_ONCE = 8;
/** Requests end within less. */
const REST_MS = 10 * 60_000;

/**
 * Has what is stored of mounts serve on this node: at its start those of the root namespace, those of others when
 * somebody first asks for the namespace, or soon where they have work of their own. What nobody asks for any more rests
 * again: the memory of a node is that of the namespaces in use.
 */
export class StoredMounts {
  /** Resolves once the namespaces with background work are loaded. */
  working = Promise.resolve();
  readonly #deps: StoredMountsDeps;
  /** By namespace id; undefined once all its mounts are there. */
  readonly #awake = new Map<string, Promise<void> | undefined>();
  /** Ids of namespaces that somebody asked for since the last look. */
  readonly #used = new Set<string>();
  /** Storage keys of the entries that do not decrypt. */
  readonly #unreadable = new Set<string>();
  #stopResting: CancelTimer | undefined;
  #ended = false;
  /** Changes by other nodes that are not applied here yet, including those that wait for a retry. */
  #pending = 0;

  constructor(deps: StoredMountsDeps) {
    this.#deps = deps;
  }

  get isReloading(): boolean {
    return this.#pending > 0;
  }

  async start(): Promise<void> {
    await this.awaken(ROOT_NAMESPACE);
    this.working = this.#awakenWorking();
    this.#stopResting = this.#deps.clock.every(REST_MS, () => this.#rest());
  }

  end(): void {
    this.#ended = true;
    this.#stopResting?.();
    this.#awake.clear();
  }

  /** Rejects where the store does; asked again, it tries again. */
  awaken({ id }: Pick<NamespaceRef, 'id'>): MaybePromise<void> {
    this.#used.add(id);
    if (this.#awake.has(id)) return this.#awake.get(id);
    const loading = this.#loadAll(id).then(
      () => {
        // Each namespace has mounts of its own, but the root of a new cluster: this one is gone.
        if (id !== ROOT_NAMESPACE.id && this.#deps.running.entriesOf(id).length === 0) this.#awake.delete(id);
        else if (this.#awake.has(id)) this.#awake.set(id, undefined);
      },
      (error: unknown) => {
        this.#awake.delete(id);
        throw error;
      },
    );
    this.#awake.set(id, loading);
    return loading;
  }

  awake(): readonly string[] {
    return [...this.#awake.keys()];
  }

  isUnreadable(key: string): boolean {
    return this.#unreadable.has(key);
  }

  /** See `Mounts.requireComplete`. */
  requireComplete({ id }: Pick<NamespaceRef, 'id'>): void {
    for (const key of this.#unreadable)
      if (key.startsWith(mountRecordsOf(id)))
        throw new RequestError('internal', 'an entry of the mount table is corrupt; the server log names it');
  }

  async *entries({ id }: Pick<NamespaceRef, 'id'>): ReturnType<Mounts['stored']> {
    const { barrier } = this.#deps;
    const prefix = mountRecordsOf(id);
    for (const uuid of await barrier.list(prefix)) {
      const record = await barrier.get(prefix + uuid);
      if (record) yield { entry: parseFrozen(record) as MountEntry, bytes: record.length };
    }
  }

  #rest(): void {
    for (const [id, loading] of this.#awake)
      if (id !== ROOT_NAMESPACE.id && !loading && !this.#used.has(id) && this.#mayRest(id)) this.#putToRest(id);
    this.#used.clear();
  }

  #mayRest(id: string): boolean {
    const { running } = this.#deps;
    return running.entriesOf(id).every(({ uuid, tainted }) => {
      const live = running.get(uuid);
      if (tainted || !live || live.starting || live.gate?.inside) return false;
      return live.partOfCore === true || !hasWork(live.type);
    });
  }

  #putToRest(id: string): void {
    const { running } = this.#deps;
    this.#awake.delete(id);
    for (const { uuid } of running.entriesOf(id)) {
      void running.end(uuid);
      running.forget(uuid);
    }
  }

  /** The namespace is gone. */
  forget({ id }: NamespaceRef): void {
    this.#awake.delete(id);
  }

  #awakenWorking(): Promise<void> {
    return this.#awakenAll(async () => (await this.#deps.barrier.list(AT_WORK)).map((name) => name.replace(/\/$/, '')));
  }

  /** In the background, until it goes well. Never rejects. */
  async #awakenAll(namespaceIds: () => MaybePromise<readonly string[]>): Promise<void> {
    if (this.#ended) return;
    try {
      const ids = await namespaceIds();
      for (let at = 0; at < ids.length && !this.#ended; at += WOKEN_AT_ONCE)
        await Promise.all(ids.slice(at, at + WOKEN_AT_ONCE).map((id) => this.awaken({ id })));
    } catch (error) {
      if (this.#ended) return;
      const { log, clock } = this.#deps;
      log[levelOf(error)]('failed to start mounts with background tasks; retrying', { error });
      await sleep(clock, FOLLOW_AGAIN_MS).then(() => this.#awakenAll(namespaceIds));
    }
  }

  async #loadAll(namespaceId: string): Promise<void> {
    const { barrier, running } = this.#deps;
    // A mount that is loaded while the list is read is missing from it, but not deleted.
    const known = new Set(running.entriesOf(namespaceId).map(({ uuid }) => uuid));
    const uuids = new Set(await barrier.list(mountRecordsOf(namespaceId)));
    for (const { uuid } of running.entriesOf(namespaceId))
      if (known.has(uuid) && !uuids.has(uuid)) void running.end(uuid);
    const reloaded = await Promise.allSettled([...uuids].map((uuid) => this.#reloadReadable(namespaceId, uuid)));
    for (const each of reloaded) if (each.status === 'rejected') throw each.reason;
  }

  /** A record that somebody wrote into the storage does not open: it must not keep the other mounts from serving. */
  async #reloadReadable(namespaceId: string, uuid: string): Promise<void> {
    try {
      await this.#reload(namespaceId, uuid);
    } catch (error) {
      if (!(error instanceof BarrierError && error.code === 'corrupt')) throw error;
      const key = mountRecordsOf(namespaceId) + uuid;
      this.#unreadable.add(key);
      this.#deps.log.error('failed to read a mount table entry: restore it, or delete it with sys/raw', {
        key,
        error,
      });
    }
  }

  async #reload(namespaceId: string, uuid: string): Promise<void> {
    const { barrier, running } = this.#deps;
    const key = mountRecordKey({ namespace: { id: namespaceId, path: '' }, uuid });
    const entry = (await barrier.getParsed(key, parseFrozen)) as MountEntry | undefined;
    this.#unreadable.delete(key);
    if (entry) return running.load(entry);
    // It may have moved to another namespace, and be there already.
    const known = running.entry(uuid);
    if (known && known.namespace.id !== namespaceId) return;
    void running.end(uuid);
    running.forget(uuid);
  }

  /** Another state has taken the place of the one that was read. */
  replaced(): void {
    this.#unreadable.clear();
    this.working = this.#awakenWorking();
    for (const id of this.#awake.keys()) this.#follow(() => this.#loadAll(id));
  }

  /** An entry was written by another node, or it was noted that a mount has work of its own. */
  changed(key: string): void {
    if (key.startsWith(AT_WORK)) void this.#awakenAll(() => key.slice(AT_WORK.length).split('/', 1));
    const mount = mountOfRecord(key);
    if (!mount || !this.#awake.has(mount.namespaceId)) return void this.#unreadable.delete(key);
    // At once: what follows in the store may be of another form already.
    this.#deps.running.suspend(mount.uuid);
    this.#follow(() => this.#reload(mount.namespaceId, mount.uuid));
  }

  #follow(change: () => Promise<void>): void {
    this.#pending++;
    this.#apply(change);
  }

  #apply(change: () => Promise<void>): void {
    const { turns, log, clock } = this.#deps;
    turns.take(change).then(
      () => this.#pending--,
      (error: unknown) => {
        if (this.#ended) return;
        log[levelOf(error)]('failed to apply a mount table change; retrying', { error });
        clock.after(FOLLOW_AGAIN_MS, () => this.#apply(change));
      },
    );
  }
}

/** A restore can seal the node just before its services stop; the seal is logged by itself. */
function levelOf(error: unknown): 'debug' | 'error' {
  return error instanceof BarrierError && error.code === 'sealed' ? 'debug' : 'error';
}
