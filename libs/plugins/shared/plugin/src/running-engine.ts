import { hkdfSync } from 'node:crypto';
import { OutsideWork, askEngine, callEngine, leaseEnd, nothingOutside } from '@coffer/core-engine-host';
import { MountView } from '@coffer/core-records';
import { prefixOf } from '@coffer/core-router';
import type { LiveMount, MountEntry, OffLoop } from '@coffer/core-api';
import { MountDuties, NO_TUNING, mountContext, storagePrefixOf } from '@coffer/core-mounts';
import { Secret } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { MountContext, RequestContext } from '@coffer/sdk';
import { OptimisticTransactor } from '@coffer/storage';
import type { HaState } from '@coffer/storage';
import { EventTransactor } from './event-transactor.ts';
import { HostStore } from './host-store.ts';
import { HostSystem } from './host-system.ts';
import { loadState, storeState } from './mount-state.ts';
import type { MountState } from './mount-state.ts';
import { PluginError, unavailable, withUnavailable } from './plugin.ts';
import type { MountSetup } from './plugin.ts';

/** Stands for the mount in its storage keys, which must not depend on an ID that a server may change. */
const STORAGE_ID = 'plugin';
const ACTIVE: HaState = { role: 'active', epoch: 1, sinceMs: 0 };
const CREATE_MS_MAX = 5000;
const START_MS_MAX = 60_000;
const STOP_MS_MAX = 5000;

/** A thread would need a file of its own. The work holds up only the plugin's process. */
const IN_THIS_THREAD: OffLoop = {
  run: async (work, args) => structuredClone(await work.run(...structuredClone(args))),
  close: () => Promise.resolve(),
};

/** Where the mount is, as requests have said; empty before. Vault sends the accessor only with logins. */
export interface Place {
  path: string;
  accessor: string;
}

/** What differs between the contexts of handlers, renewals and revocations. */
export interface Work extends Pick<RequestContext, 'request' | 'relativePath' | 'caller'> {
  /** Only handlers of paths may call `outside`. */
  readonly isHandler?: true;
}

/** One instance of the engine, with the parts of the core that a built-in mount has around it. */
export class RunningEngine {
  readonly setup: MountSetup;
  readonly system: HostSystem;
  readonly store: HostStore;
  readonly #end = new AbortController();
  readonly #optimistic: OptimisticTransactor;
  readonly #transactor: EventTransactor;
  readonly #duties: MountDuties;
  readonly #entry: MountEntry;
  #live: LiveMount | undefined;
  #stopping: Promise<void> | undefined;

  constructor(setup: MountSetup) {
    const { host, clock, log } = setup;
    this.setup = setup;
    this.system = new HostSystem(setup);
    this.store = new HostStore(host);
    this.#optimistic = new OptimisticTransactor(this.store, { state: () => ACTIVE });
    this.#transactor = new EventTransactor(this.#optimistic, setup);
    this.#duties = new MountDuties({ uuid: STORAGE_ID, barrier: this.store, transactor: this.#transactor, clock, log });
    this.#entry = entryOf(setup);
  }

  /** @throws Error before `start` has created the instance */
  get live(): LiveMount {
    if (!this.#live) throw new Error('the engine has not been created');
    return this.#live;
  }

  get hasEnded(): boolean {
    return this.#end.signal.aborted;
  }

  /** Creates, upgrades and starts the instance. @throws what the engine or the server throws; it has ended then */
  async start(place: Place): Promise<void> {
    const { plugin, random, clock } = this.setup;
    const { type } = plugin;
    const entry = this.#entry;
    const { signal } = this.#end;
    try {
      await this.system.start();
      const state = await loadState(this.#transactor, random, type.dataVersion);
      const context = this.#context(state, place);
      const call = <T>(hook: string, limitMs: number, run: () => MaybePromise<T>): Promise<T> =>
        callEngine({ context }, clock, { hook, limitMs, until: [signal] }, run);
      const engine = await call('create', CREATE_MS_MAX, () => type.create(context));
      this.#live = { entry, type, engine, context, prefix: prefixOf(entry), storagePrefix: storagePrefixOf(entry) };
      this.store.subscribe((batch) => {
        this.#invalidate(batch.keys);
        this.#duties.applied(batch);
      });
      if (type.dataVersion !== state.dataVersion) {
        await askEngine(this.#live, () => type.upgrade?.(engine, signal));
        await storeState(this.#transactor, { ...state, dataVersion: type.dataVersion });
      }
      await call('start', START_MS_MAX, () => type.start?.(engine, signal));
      signal.throwIfAborted();
      this.#duties.follow(this.#live);
    } catch (error) {
      await this.stop();
      throw error;
    }
  }

  #context({ derivationKey }: MountState, place: Place): MountContext {
    const { store } = this;
    const key = Buffer.from(derivationKey, 'base64');
    const context = mountContext({
      ...this.setup,
      barrier: {
        get: (name) => store.get(name),
        getParsed: (name, parse) => store.getParsed(name, parse),
        list: (prefix, page) => store.list(prefix, page),
        keys: (range) => store.keys(range),
        derive: (purpose, length) => new Secret(new Uint8Array(hkdfSync('sha256', key, '', purpose, length))),
        derivationVersion: () => 1,
      },
      transactor: this.#transactor,
      offLoop: IN_THIS_THREAD,
      entry: () => this.#entry,
      engineType: () => this.setup.plugin.type,
      system: this.system.view,
      signal: this.#end.signal,
      duties: this.#duties,
      sendEvent: (transaction, _from, event) => this.#transactor.add(transaction, event),
    });
    const known = (name: keyof Place) => place[name] || unavailable(`until the server has sent it, mount.${name}`);
    return {
      ...context,
      uuid: this.setup.uuid,
      meter: withUnavailable('mount.meter', ['count', 'took', 'set'], {}),
      path: () => known('path'),
      get accessor() {
        return known('accessor');
      },
    };
  }

  #invalidate(keys: readonly string[]): void {
    const { type, engine, storagePrefix } = this.live;
    try {
      for (const key of keys)
        if (key.startsWith(storagePrefix)) type.invalidate?.(engine, key.slice(storagePrefix.length));
    } catch (error) {
      this.setup.log.error('the engine failed to invalidate a cache; it is created again', { error });
      void this.stop();
    }
  }

  /**
   * Runs `body` in a transaction, again after a conflict, and commits what it wrote.
   *
   * @param body also gets the warnings of its run so far
   * @throws what `body` throws: nothing is written then, and its external effects are undone
   */
  async transact<T>(
    { isHandler, ...work }: Work,
    body: (context: RequestContext, warnings: readonly string[]) => Promise<T>,
  ): Promise<T> {
    const { live } = this;
    const { clock } = this.setup;
    const outside = new OutsideWork(live, clock, work.request);
    const nowMs = clock.nowMs();
    let isCommitted = false;
    try {
      const result = await this.#transactor.run(async (transaction) => {
        outside.beginRun();
        const warnings: string[] = [];
        const context: RequestContext = {
          ...work,
          operation: work.request.operation,
          view: new MountView(transaction, live.storagePrefix),
          nowMs,
          warn: (text) => void warnings.push(text),
          offLoop: (job, ...args) => IN_THIS_THREAD.run(job, args),
          outside: isHandler ? (intent, effect) => outside.do(intent, effect) : nothingOutside,
          leaseTerms: (terms) => leaseEnd(live, terms, { issuedMs: nowMs, nowMs }),
        };
        const value = await askEngine(live, () => body(context, warnings));
        // The server has given the request up, and would store no lease for what it issued.
        if (isHandler) work.request.signal.throwIfAborted();
        outside.settle(context.view);
        return value;
      });
      isCommitted = true;
      return result;
    } finally {
      outside.end(isCommitted);
    }
  }

  /** Once it resolves, no write of this instance is still to come. Never rejects. */
  stop(): Promise<void> {
    return (this.#stopping ??= this.#stop());
  }

  async #stop(): Promise<void> {
    const { clock, log } = this.setup;
    this.#end.abort(new PluginError('the mount has been stopped'));
    this.#duties.follow(undefined);
    this.#optimistic.close();
    await this.store.close();
    const live = this.#live;
    if (!live) return;
    await callEngine(live, clock, { hook: 'stop', limitMs: STOP_MS_MAX }, () => live.type.stop?.(live.engine)).catch(
      (error: unknown) => log.warn('the engine failed to stop', { error }),
    );
  }
}

const entryOf = ({ plugin, name, options }: MountSetup): MountEntry => ({
  table: plugin.kind,
  namespace: ROOT_NAMESPACE,
  path: `${name}/`,
  type: name,
  description: '',
  uuid: STORAGE_ID,
  accessor: '',
  options,
  local: false,
  sealWrap: false,
  externalEntropyAccess: false,
  pluginVersion: plugin.version ?? '',
  tuning: NO_TUNING,
  tainted: false,
});
