import { changedBelow } from '@coffer/core-records';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { EngineType, SystemView } from '@coffer/sdk';
import type { Clock, Log, Random } from '@coffer/kernel';
import type { Barrier } from '@coffer/barrier';
import type {
  FailingTask,
  BuiltInMount,
  EventSender,
  ExternalEffects,
  ExternalPlugins,
  LiveMount,
  Meter,
  MountEntry,
  OffLoop,
  PluginSource,
  RoutingTable,
} from '@coffer/core-api';
import type { AppliedBatch, Transactor } from '@coffer/storage';
import type { AccountRegistry } from './accounts/account-registry.ts';
import { DUTIES } from './duties/duty-keys.ts';
import { MountDuties } from './duties/mount-duties.ts';
import { MountTasks } from './duties/mount-tasks.ts';
import { mountContext } from './mount-context.ts';
import { storagePrefixOf } from './mount-record.ts';
import { RunningMount } from './running-mount.ts';
import type { RunningMountDeps } from './running-mount.ts';

export interface RunningMountsDeps {
  readonly barrier: Barrier;
  readonly transactor: Transactor;
  readonly plugins: PluginSource;
  /** Left out: there are none. */
  readonly externalPlugins?: ExternalPlugins;
  readonly router: RoutingTable;
  readonly builtIn: readonly BuiltInMount[];
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly meter?: Meter;
  readonly offLoop: OffLoop;
  readonly effects?: ExternalEffects | undefined;
  readonly systemViewOf: (entry: () => MountEntry) => SystemView;
  readonly sendEvent: EventSender['send'];
}

/** Each with what it is without them: routers compile a type once. */
const quiet = new WeakMap<EngineType, EngineType>();

/**
 * What a mount that is always there does by itself, it does for the node or the cluster: that of the root namespace
 * does it, and no other.
 */
function withoutDuties(type: EngineType): EngineType {
  if (!type.start && !type.periodic && !type.taskTypes && !type.intentTypes) return type;
  let known = quiet.get(type);
  if (!known) {
    const { start, periodic, taskTypes, intentTypes, ...rest } = type;
    void [start, periodic, taskTypes, intentTypes];
    quiet.set(type, (known = rest));
  }
  return known;
}

/** The mounts of this node: made from their entries, found by the router, told of changes, ended. */
export class RunningMounts {
  readonly #deps: RunningMountsDeps & { readonly accounts: AccountRegistry };
  readonly #upgraded: (uuid: string, dataVersion: number) => Promise<void>;
  /** By uuid. */
  readonly #running = new Map<string, RunningMount>();
  readonly #entries = new Map<string, MountEntry>();
  /** By namespace id. */
  readonly #uuids = new Map<string, Set<string>>();
  #leads = false;
  #ended = false;

  /** @param upgraded stores the new form of a mount's data, and brings the entry */
  constructor(
    deps: RunningMountsDeps & { readonly accounts: AccountRegistry },
    upgraded: (uuid: string, dataVersion: number) => Promise<void>,
  ) {
    this.#deps = deps;
    this.#upgraded = upgraded;
  }

  all(): readonly LiveMount[] {
    return [...this.#running.values()].flatMap(({ live }) => live ?? []);
  }

  uuids(): readonly string[] {
    return [...this.#running.keys()];
  }

  get(uuid: string): LiveMount | undefined {
    return this.#running.get(uuid)?.live;
  }

  /** The newest entries of a namespace, in no order. */
  entriesOf(namespaceId: string): readonly MountEntry[] {
    return [...(this.#uuids.get(namespaceId) ?? [])].flatMap((uuid) => this.#entries.get(uuid) ?? []);
  }

  entry(uuid: string): MountEntry | undefined {
    return this.#entries.get(uuid);
  }

  /** Makes a stored entry serve, or changes the one that serves. Never waits for an engine for long. */
  async load(entry: MountEntry): Promise<void> {
    // Somebody was still reading the mounts when the node's services ended.
    if (this.#ended) return;
    this.#note(entry);
    const running = this.#running.get(entry.uuid);
    if (running) return running.change(entry);
    const made = new RunningMount(this.#mountDeps(entry), entry, this.builtIn(entry));
    this.#running.set(entry.uuid, made);
    if (this.#leads) made.lead();
    await made.make();
  }

  #note(entry: MountEntry): void {
    const { uuid, namespace } = entry;
    if (this.#entries.get(uuid)?.namespace.id !== namespace.id) this.forget(uuid);
    this.#entries.set(uuid, entry);
    // Those that are always there say so to be like Vault's, and hold no keys.
    if (entry.sealWrap && !this.builtIn(entry)) this.#deps.barrier.wrapBelow(storagePrefixOf(entry));
    let uuids = this.#uuids.get(namespace.id);
    if (!uuids) this.#uuids.set(namespace.id, (uuids = new Set()));
    uuids.add(uuid);
  }

  async renew(uuid: string): Promise<void> {
    await this.#running.get(uuid)?.make();
  }

  #mountDeps(entry: MountEntry): RunningMountDeps {
    const { router, clock, log } = this.#deps;
    const duties = new MountDuties({ ...this.#deps, uuid: entry.uuid });
    const contextOf: RunningMountDeps['contextOf'] = (current, engineType, signal) =>
      mountContext({
        ...this.#deps,
        entry: current,
        engineType,
        signal,
        duties,
        log: log.named(entry.accessor),
        system: {
          ...this.#deps.systemViewOf(current),
          claim: (claim, mayRead) => this.#deps.accounts.claim(current(), claim, mayRead),
        },
      });
    const typeOf: RunningMountDeps['typeOf'] = (current) => this.typeOf(current);
    return { router, clock, log, duties, contextOf, typeOf, upgraded: this.#upgraded };
  }

  builtIn(entry: Pick<MountEntry, 'table' | 'type'>): BuiltInMount | undefined {
    return this.#deps.builtIn.find(({ table, type }) => table === entry.table && type === entry.type);
  }

  /** The type that serves an entry; undefined where this program has none. Rejects where its code cannot be loaded. */
  async typeOf(
    entry: Pick<MountEntry, 'namespace' | 'table' | 'type' | 'options' | 'external'>,
  ): Promise<EngineType | undefined> {
    if (entry.external) return this.#deps.externalPlugins?.mountType(entry.table);
    const builtIn = this.builtIn(entry)?.engine;
    const own = builtIn && entry.namespace.id !== ROOT_NAMESPACE.id ? withoutDuties(builtIn) : builtIn;
    const found = await (own ?? this.#deps.plugins.engine(entry.table, entry.type));
    return found?.forOptions?.(entry.options) ?? found;
  }

  /** This node leads: all mounts start, each by itself. Those that come later start when they come. */
  lead(): void {
    this.#leads = true;
    for (const running of this.#running.values()) running.lead();
  }

  resume(): void {
    for (const running of this.#running.values()) running.resume();
  }

  resign(): void {
    this.#leads = false;
    for (const running of this.#running.values()) running.resign();
  }

  /** The instance stops, which may take 5 s; its entry is kept. Never rejects. */
  async end(uuid: string): Promise<void> {
    const running = this.#running.get(uuid);
    this.#running.delete(uuid);
    await running?.end();
  }

  forget(uuid: string): void {
    const { id = '' } = this.#entries.get(uuid)?.namespace ?? {};
    this.#entries.delete(uuid);
    const uuids = this.#uuids.get(id);
    uuids?.delete(uuid);
    if (uuids?.size === 0) this.#uuids.delete(id);
  }

  /** All of them at once, for sealing. */
  async endAll(): Promise<void> {
    this.#ended = true;
    await Promise.all(this.uuids().map((uuid) => this.end(uuid)));
    this.#entries.clear();
    this.#uuids.clear();
  }

  /** The entry of a mount has changed, and is about to be read. */
  suspend(uuid: string): void {
    this.#running.get(uuid)?.suspend();
  }

  invalidateAll(): void {
    for (const running of this.#running.values()) {
      if (running.live) this.#deps.accounts.invalidateAll(running.live);
      running.invalidateAll();
    }
  }

  /** What became due, or was taken back. */
  dutiesChanged(batch: AppliedBatch): void {
    if (batch.everything) for (const { duties } of this.#running.values()) duties.applied(batch);
    // Every write of the node passes here, and few are of duties.
    let uuids: Set<string> | undefined;
    for (const key of changedBelow(batch.keys, DUTIES))
      (uuids ??= new Set()).add(key.slice(DUTIES.length, key.indexOf('/', DUTIES.length)));
    for (const uuid of uuids ?? []) this.#running.get(uuid)?.duties.applied(batch);
  }

  get failingTasks(): number {
    return this.#running.values().reduce((count, { duties }) => count + duties.tasks.failing.size, 0);
  }

  failingTasksIn(namespaceId: string): readonly FailingTask[] {
    return [...this.#running.values()].flatMap(({ live, duties }) =>
      live?.entry.namespace.id === namespaceId
        ? [...duties.tasks.failing].map((id) => {
            const type = MountTasks.kindOf(id);
            return { mount: live.prefix, type, name: id.slice(type.length + 1) };
          })
        : [],
    );
  }

  duties(uuid: string): MountDuties | undefined {
    return this.#running.get(uuid)?.duties;
  }

  /** A key of the store changed: tells the mount whose it is. */
  invalidate(key: string): void {
    if (!key.startsWith('logical/') && !key.startsWith('auth/')) return;
    const [, uuid = ''] = key.split('/', 2);
    const running = this.#running.get(uuid);
    if (!running?.live) return;
    const ownKey = key.slice(running.live.storagePrefix.length);
    this.#deps.accounts.invalidate(running.live, ownKey);
    running.invalidate(ownKey);
  }
}
