import { NO_JITTER, SerialQueue, backoffMs, isPromise } from '@coffer/kernel';
import type { CancelTimer, Clock, Log, MaybePromise } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { EngineType, MountContext } from '@coffer/sdk';
import { CountingMountGate, callEngine, faultOf, workFor } from '@coffer/core-engine-host';
import { prefixOf } from '@coffer/core-router';
import type { BuiltInTraits, LiveMount, MountEntry, RoutingTable, MountGate } from '@coffer/core-api';
import { drained } from './drained.ts';
import type { MountDuties } from './duties/mount-duties.ts';
import { storagePrefixOf } from './mount-record.ts';

export interface RunningMountDeps {
  readonly router: RoutingTable;
  readonly clock: Clock;
  readonly log: Log;
  readonly duties: MountDuties;
  readonly contextOf: (entry: () => MountEntry, engineType: () => EngineType, signal: AbortSignal) => MountContext;
  /** The type that serves an entry, loaded when it is first asked for; undefined where this program has none. */
  readonly typeOf: (entry: MountEntry) => MaybePromise<EngineType | undefined>;
  /** Stores that the mount's data has the form of its type now. */
  readonly upgraded: (uuid: string, dataVersion: number) => Promise<void>;
}

/** What clients hear of a hook that failed. */
const TOLD = {
  create: 'could not be started',
  start: 'could not be started',
  upgrade: 'could not be upgraded',
  invalidate: 'has failed',
  invalidateAll: 'has failed',
} as const;

/** Trying again is of no use. */
class UnknownType extends Error {}

type Tell = (type: EngineType, engine: unknown) => void;

const CREATE_MS_MAX = 5000;
const START_MS_MAX = 60_000;
const STOP_MS_MAX = 5000;
/** The next attempt goes on where this one ended. */
const UPGRADE_MS_MAX = 60 * 60_000;

const FIRST_PAUSE_MS = 1000;
const PAUSE_MS_MAX = 5 * 60_000;
/** What went well for so long begins anew with the shortest pause. */
const FORGIVEN_MS = 2 * PAUSE_MS_MAX;

/**
 * One mount of this node. Its instance is made from its entry; where it fails, a new one takes its place after a pause,
 * again and again. The failures stay here: nothing but `make` and `change` is waited for, and both end in time.
 */
export class RunningMount {
  readonly #deps: RunningMountDeps;
  /** Of a mount that is always there: its type is a part of the core. */
  readonly #builtIn: BuiltInTraits | undefined;
  #entry: MountEntry;
  #type: EngineType | undefined;
  /** An instance is about to be made, and will be of the type that the newest entry asks for. */
  #choosing = false;
  #live: LiveMount | undefined;
  #instance = new AbortController();
  #leads = false;
  #serves = false;
  /** Of the last start: ends with the lead, and with the instance. */
  #lead = new AbortController();
  /** While an instance is made: what it may not have seen of the changes meanwhile. */
  #missed: Tell[] | undefined;
  #ended = false;
  #suspended = false;
  #failures = 0;
  #failedMs = Number.NEGATIVE_INFINITY;
  #cancelRetry: CancelTimer | undefined;
  /** One instance is made after the other. */
  readonly #turns = new SerialQueue();

  constructor(deps: RunningMountDeps, entry: MountEntry, builtIn: BuiltInTraits | undefined) {
    this.#deps = deps;
    this.#entry = entry;
    this.#builtIn = builtIn;
  }

  get live(): LiveMount | undefined {
    return this.#live;
  }

  get duties(): MountDuties {
    return this.#deps.duties;
  }

  /** Makes the instance. Never rejects: one that cannot be made says so to its clients. */
  make(): Promise<void> {
    this.#choosing = true;
    return this.#turns.take(() => this.#make());
  }

  /** Another entry, which may make it another type. */
  async change(entry: MountEntry): Promise<void> {
    this.#entry = entry;
    this.#suspended = false;
    // The instance that is about to be made will fit the entry.
    if (this.#choosing) return this.#show({});
    const found = this.#deps.typeOf(entry);
    // What cannot be loaded is tried again by itself.
    const type = isPromise(found) ? await found.catch(() => undefined) : found;
    if (type === this.#type || !type) return this.#show({});
    await this.make();
  }

  /** Until the newest entry is known here, nobody is served by the old one. */
  suspend(): void {
    this.#suspended = true;
    this.#serves = false;
    this.#live?.gate?.close();
    this.#attend();
  }

  async #make(): Promise<void> {
    if (this.#ended) return;
    const before = this.#live;
    before?.gate?.close();
    this.#cancelRetry?.();
    const replaced = new Error('the mount is being reloaded');
    this.#lead.abort(replaced);
    this.#instance.abort(replaced);
    const instance = (this.#instance = new AbortController());
    const missed: Tell[] = (this.#missed = []);
    let type: EngineType | undefined;
    const context = this.#deps.contextOf(
      () => this.#entry,
      () => type ?? MISSING_TYPE,
      instance.signal,
    );
    const builtIn = this.#builtIn;
    const made = { context, ...(builtIn ? { partOfCore: true as const, builtIn } : { gate: new CountingMountGate() }) };
    const { clock } = this.#deps;
    let more: Pick<LiveMount, 'engine' | 'unavailable'>;
    try {
      this.#type = type = await this.#chosenType();
      if (this.#isEnded()) return;
      if (!type) throw new UnknownType(`no plugin of type ${this.#entry.type}`);
      const call = { hook: 'create', limitMs: CREATE_MS_MAX, until: [instance.signal] };
      more = { engine: await callEngine(made, clock, call, () => type?.create(context)) };
    } catch (error) {
      if (this.#isEnded()) return;
      more = { engine: undefined, unavailable: this.#failed('create', error) };
    }
    this.#missed = undefined;
    if (this.#isEnded()) return;
    this.#live = {
      ...made,
      ...more,
      type: type ?? MISSING_TYPE,
      entry: this.#entry,
      prefix: prefixOf(this.#entry),
      storagePrefix: storagePrefixOf(this.#entry),
    };
    this.#show({});
    for (const tell of missed) this.#tell('invalidate', tell);
    if (before) void this.#stop(before);
    if (this.#leads) this.#begin(before?.gate);
  }

  /** Loads it where this is the first mount of its type. */
  async #chosenType(): Promise<EngineType | undefined> {
    try {
      for (;;) {
        const entry = this.#entry;
        const type = await this.#deps.typeOf(entry);
        if (entry === this.#entry) return type;
      }
    } finally {
      this.#choosing = false;
    }
  }

  /** Also after something was waited for. */
  #isEnded(): boolean {
    return this.#ended;
  }

  /**
   * This node leads: older data is brought over, then the engine starts. Requests of this mount wait for a moment,
   * those of others do not at all.
   */
  lead(): void {
    this.#leads = true;
    // What is being made begins when it is there.
    if (!this.#missed) this.#begin(undefined);
    this.#attend();
  }

  /** A pause of background work has ended. */
  resume(): void {
    this.#attend();
  }

  /** This node no longer leads. */
  resign(): void {
    this.#leads = false;
    this.#lead.abort(new Error('this node is no longer the active node'));
    this.#attend();
  }

  /** What the mount has to do in time is done by the active node, while the mount serves there. */
  #attend(): void {
    const live = this.#live;
    const isAtWork = this.#leads && !this.#ended && this.#serves && live?.starting === undefined && !live?.behind;
    this.#deps.duties.follow(isAtWork ? live : undefined);
  }

  /** @param former of the instance before this one: requests may still be within it */
  #begin(former: MountGate | undefined): void {
    this.#lead.abort(new Error('the engine is restarting'));
    const lead = (this.#lead = new AbortController());
    const live = this.#live;
    if (!live || live.unavailable !== undefined || (!live.type.start && !live.behind)) return;
    const starting = this.#start(live, lead, former).then(() => {
      if (this.#live?.starting === starting) this.#show({ starting: undefined });
    });
    this.#show({ starting });
  }

  async #start(live: LiveMount, lead: AbortController, former: MountGate | undefined): Promise<void> {
    const { type, engine } = live;
    const { clock } = this.#deps;
    const until = [lead.signal, this.#instance.signal];
    let hook: 'upgrade' | 'start' = 'upgrade';
    try {
      if (live.behind) await this.#upgrade(live, until, former);
      hook = 'start';
      await callEngine(live, clock, { hook, limitMs: START_MS_MAX, until }, () => type.start?.(engine, lead.signal));
    } catch (error) {
      if (until.some(({ aborted }) => aborted)) return;
      lead.abort(error);
      this.#show({ unavailable: this.#failed(hook, error) });
    }
  }

  async #upgrade(live: LiveMount, until: readonly AbortSignal[], former: MountGate | undefined): Promise<void> {
    const { type, engine, entry, prefix } = live;
    const { clock, log, upgraded } = this.#deps;
    const { dataVersion = 1 } = type;
    if ((entry.dataVersion ?? 0) > dataVersion)
      throw new Error("the mount's data was written by a newer Coffer version; upgrade this node");
    await drained(live, former, this.#deps);
    const call = { hook: 'upgrade', limitMs: UPGRADE_MS_MAX, until };
    await callEngine(live, clock, call, (signal) => type.upgrade?.(engine, signal));
    await upgraded(entry.uuid, dataVersion);
    log.info('upgraded the data format of a mount', { path: prefix, dataVersion });
  }

  /** Logs a failure and sees to the next attempt. @returns what clients are told */
  #failed(hook: keyof typeof TOLD, error: unknown): string {
    const { clock, log } = this.#deps;
    const nowMs = clock.monotonicMs();
    this.#failures = nowMs - this.#failedMs > FORGIVEN_MS ? 0 : this.#failures + 1;
    this.#failedMs = nowMs;
    const path = prefixOf(this.#entry);
    const pauseMs = backoffMs(this.#failures, FIRST_PAUSE_MS, PAUSE_MS_MAX, NO_JITTER);
    const fault = faultOf({ prefix: path, entry: this.#entry }, hook, error);
    if (error instanceof UnknownType) {
      log.error('mount is unavailable', fault);
      return `the mount at ${path} has type ${this.#entry.type}, which this Coffer version does not support (condition: mount-unavailable)`;
    }
    log.error('mount is unavailable; retrying', { ...fault, pauseMs });
    this.#cancelRetry?.();
    this.#cancelRetry = clock.after(pauseMs, () => void this.make());
    return `the mount at ${path} ${TOLD[hook]}; the server is retrying, see its log for the cause (condition: mount-unavailable)`;
  }

  /** Shows the router what is known now. */
  #show(change: { readonly starting?: Promise<void> | undefined; readonly unavailable?: string }): void {
    const before = this.#live;
    if (!before || this.#ended) return;
    const { starting, unavailable, behind: _, ...rest } = { ...before, ...change };
    void _;
    const entry = this.#entry;
    const { dataVersion } = before.type;
    const behind = dataVersion !== undefined && entry.dataVersion !== dataVersion;
    const live: LiveMount = {
      ...rest,
      entry,
      prefix: prefixOf(entry),
      ...(behind ? { behind } : {}),
      ...(starting ? { starting } : {}),
      ...(unavailable === undefined ? {} : { unavailable }),
    };
    this.#deps.router.remove(before);
    this.#deps.router.add(live);
    this.#live = live;
    const serves =
      unavailable === undefined && !entry.tainted && !this.#suspended && (!behind || starting !== undefined);
    if (!serves) live.gate?.close();
    else live.gate?.open();
    this.#serves = serves;
    this.#attend();
  }

  invalidate(key: string): void {
    this.#tell('invalidate', (type, engine) => type.invalidate?.(engine, key));
  }

  invalidateAll(): void {
    this.#tell('invalidateAll', (type, engine) => type.invalidateAll?.(engine));
  }

  /** An instance that did not hear of a change may answer with what is no longer true: it serves nobody from now on. */
  #tell(hook: 'invalidate' | 'invalidateAll', tell: Tell): void {
    this.#missed?.push(tell);
    const live = this.#live;
    if (!live || live.unavailable !== undefined) return;
    const { type, engine, partOfCore } = live;
    if (partOfCore) return tell(type, engine);
    try {
      workFor(live, () => tell(type, engine));
    } catch (error) {
      this.#show({ unavailable: this.#failed(hook, error) });
    }
  }

  /** Its entry is kept. Resolves when the engine has stopped, or may take no longer. Never rejects. */
  async end(): Promise<void> {
    this.#ended = true;
    this.#cancelRetry?.();
    this.resign();
    this.#instance.abort(new Error('the mount has been stopped'));
    const live = this.#live;
    if (!live) return;
    live.gate?.close();
    this.#deps.router.remove(live);
    await this.#stop(live);
  }

  async #stop(live: LiveMount): Promise<void> {
    const { type, engine, unavailable } = live;
    if (!type.stop || (engine === undefined && unavailable !== undefined)) return;
    try {
      await callEngine(live, this.#deps.clock, { hook: 'stop', limitMs: STOP_MS_MAX }, () => type.stop?.(engine));
    } catch (error) {
      this.#deps.log.error('mount did not stop cleanly', faultOf(live, 'stop', error));
    }
  }
}

const MISSING_TYPE: EngineType = {
  help: { synopsis: 'A mount type that this Coffer version does not support.', description: 'Its data is kept.' },
  paths: [],
  create: () => {
    throw new RequestError('internal');
  },
};
