import { rm } from 'node:fs/promises';
import { setPluginMount } from '@coffer/core-authorizer';
import { MountView } from '@coffer/core-records';
import type { ExternalPlugin } from '@coffer/core-api';
import { sleep, within } from '@coffer/kernel';
import { BACKEND, BACKEND_TYPES, EVENTS, OBSERVATIONS, RpcServer, STORAGE, SYSTEM_VIEW } from '@coffer/plugin-protocol';
import type { Method, Received, Sent } from '@coffer/plugin-protocol';
import { RequestError } from '@coffer/sdk';
import type { StorageView } from '@coffer/sdk';
import type { Session } from './process-pool.ts';
import { storageHandlers } from './storage-handlers.ts';
import { eventHandlers, systemHandlers } from './system-handlers.ts';
import type { Served } from './system-handlers.ts';

const SETUP_MS_MAX = 20_000;
const INITIALIZE_MS_MAX = 60_000;
/** How long a reload waits for requests in flight. */
const DRAIN_MS_MAX = 5000;
const CLEANUP_MS_MAX = 2000;

/** One mount within a plugin's process, from `Setup` to `Cleanup`. It belongs to one term of leadership. */
export class Backend {
  readonly session: Session;
  readonly #served: Served;
  readonly #lead: AbortSignal;
  readonly #server = new RpcServer();
  readonly #calls = new Set<Promise<unknown>>();
  readonly #writes = new Set<Promise<unknown>>();
  #socket: string | undefined;
  /** Of the storage, when this instance began. */
  #epoch: unknown;
  #isFenced = false;
  #closing: Promise<void> | undefined;

  /** Takes over the session: `close` releases it. @param lead aborted when leadership or the mount ends */
  constructor(served: Omit<Served, 'storage'>, session: Session, lead: AbortSignal) {
    this.session = session;
    this.#lead = lead;
    const view = (): Served['mount']['view'] => {
      this.#checkFence();
      return served.mount.view;
    };
    this.#served = { ...served, storage: { view, write: (body) => tracked(this.#writes, this.#write(body)) } };
    this.#server.add(STORAGE, storageHandlers(this.#served.storage));
    this.#server.add(SYSTEM_VIEW, systemHandlers(this.#served));
    this.#server.add(EVENTS, eventHandlers(this.#served));
    // Vault records them only where its observation ledger is configured.
    this.#server.add(OBSERVATIONS, { RecordObservation: () => ({}) });
  }

  get isUsable(): boolean {
    return this.#closing === undefined && this.session.process.isRunning;
  }

  #checkFence(): void {
    if (this.#isFenced || this.#lead.aborted) throw new Error('this instance of the plugin has been stopped');
  }

  /** The plugin's locks and caches hold for one term: another node may have written since. */
  #write<T>(body: (view: StorageView) => T | Promise<T>): Promise<T> {
    return this.#served.mount.transact((view) => {
      this.#checkFence();
      if (MountView.storeOf(view).epoch !== this.#epoch) throw new Error('leadership changed; nothing was written');
      setPluginMount(MountView.storeOf(view), this.#served.entry());
      return body(view);
    });
  }

  /** The plugin may use its storage from here on. @throws Error with the cause */
  async setUp(): Promise<ExternalPlugin> {
    const { mount, entry } = this.#served;
    const { kind, name, version, sha256 } = this.session.plugin;
    this.#epoch = await mount.transact((view) => MountView.storeOf(view).epoch);
    const { brokerId, socket } = await this.session.process.offer(this.#server);
    this.#socket = socket;
    const config = { ...entry().options, plugin_name: name, plugin_type: kind, plugin_version: version };
    return this.#limited('its setup', SETUP_MS_MAX, async (signal) => {
      const setup = {
        brokerId,
        config: { ...config, plugin_tier: 'unknown' },
        backendUuid: entry().backendUuid ?? mount.uuid,
      };
      const { error } = await this.session.call(BACKEND.Setup, setup, signal);
      if (error !== '') throw new Error(error);
      const { type } = await this.session.call(BACKEND.Type, {}, signal);
      if (type !== BACKEND_TYPES[entry().table])
        throw new Error(`it is not ${kind === 'auth' ? 'an auth method' : 'a secrets engine'}`);
      const { paths } = await this.session.call(BACKEND.SpecialPaths, {}, signal);
      return { version, sha256, sudoPaths: paths?.root ?? [], unauthenticatedPaths: paths?.unauthenticated ?? [] };
    });
  }

  /** A failure that the plugin reports is only logged: the mount must serve, so that its configuration can be fixed. */
  async initialize(): Promise<void> {
    const { error } = await this.#limited('its initialization', INITIALIZE_MS_MAX, (signal) =>
      this.session.call(BACKEND.Initialize, {}, signal),
    );
    if (error) this.#served.mount.log.error('plugin failed to initialize', { reason: error.message });
  }

  #limited<T>(what: string, limitMs: number, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const late = new Error(`${what} took longer than ${String(limitMs / 1000)} s`);
    return within(this.#served.mount.clock, limitMs, late, (limit) => work(AbortSignal.any([limit, this.#lead])));
  }

  /** @throws RequestError; the reason of the signal */
  async call<M extends Method>(
    method: M,
    value: Sent<M['request']>,
    signal: AbortSignal,
  ): Promise<Received<M['response']>> {
    try {
      const reply = await tracked(this.#calls, this.session.call(method, value, signal));
      this.#lead.throwIfAborted();
      return reply;
    } catch (error) {
      if (this.#lead.aborted) throw new RequestError('in-doubt', undefined, { cause: error });
      if (signal.aborted) throw error;
      const what = this.session.process.isRunning ? 'failed' : 'exited';
      const text = `plugin "${this.session.plugin.name}" ${what} during the request, which may have taken effect`;
      throw new RequestError('outside-failed', text, { cause: error });
    }
  }

  /** Once it resolves, no write of this instance is still to come. Never rejects. */
  close(): Promise<void> {
    return (this.#closing ??= this.#close());
  }

  async #close(): Promise<void> {
    const { clock, log } = this.#served.mount;
    if (this.#calls.size > 0 && !this.#lead.aborted)
      await Promise.race([Promise.allSettled(this.#calls), sleep(clock, DRAIN_MS_MAX)]);
    if (this.session.process.isRunning) {
      const late = new Error('it took too long');
      await within(clock, CLEANUP_MS_MAX, late, (signal) => this.session.call(BACKEND.Cleanup, {}, signal)).catch(
        (error: unknown) => log.debug('plugin did not clean up', { error }),
      );
    }
    this.#isFenced = true;
    this.#server.close();
    const removed = this.#socket === undefined ? undefined : rm(this.#socket, { force: true });
    await Promise.allSettled([...this.#writes, removed, this.session.release()]);
  }
}

async function tracked<T>(pending: Set<Promise<unknown>>, work: Promise<T>): Promise<T> {
  pending.add(work);
  try {
    return await work;
  } finally {
    pending.delete(work);
  }
}
