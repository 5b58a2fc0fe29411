import { workForCore } from '@coffer/core-engine-host';
import { isWithin } from '@coffer/core-router';
import type { PluginProcessCount } from '@coffer/core-api';
import { MULTIPLEX_KEY } from '@coffer/plugin-protocol';
import type { Method, Received, Sent } from '@coffer/plugin-protocol';
import type { NamespaceRef } from '@coffer/sdk';
import { StorageError } from '@coffer/storage';
import { DATABASE_KIND, isAllowedIn } from '../catalog.ts';
import type { ChosenPlugin, PluginKind } from '../catalog.ts';
import type { HostDeps, ProcessDeps } from './host-deps.ts';
import { PluginProcess } from './plugin-process.ts';

/** The use of a process by one mount or connection. */
export interface Session {
  readonly plugin: ChosenPlugin;
  readonly process: PluginProcess;
  /** Its process has ended, or was retired. */
  readonly isStale: boolean;
  /** @throws as `PluginProcess.call` */
  call<M extends Method>(method: M, value: Sent<M['request']>, signal: AbortSignal): Promise<Received<M['response']>>;
  /** Later sessions get another process. */
  retire(): void;
  /** The process stops with its last session. Call it once. Never rejects. */
  release(): Promise<void>;
}

interface Pooled {
  /** Equal where a process may be shared. */
  readonly key: string;
  readonly plugin: ChosenPlugin;
  readonly namespace: NamespaceRef;
  readonly starting: Promise<PluginProcess>;
  /** Also those that wait for it to start. */
  sessions: number;
  isRetired: boolean;
}

export const notActive = (): StorageError => new StorageError('not-active', 'plugins run on the active node only');

/** The processes of this node: one for each plugin, version and namespace, where the plugin is multiplexed. */
export class ProcessPool {
  readonly #deps: ProcessDeps & Pick<HostDeps, 'isActive' | 'tenantQuotas'>;
  readonly #pooled = new Set<Pooled>();
  /** Keys of plugins that have turned out not to be multiplexed. */
  readonly #unshared = new Set<string>();
  #stopping = new AbortController();

  constructor(deps: ProcessDeps & Pick<HostDeps, 'isActive' | 'tenantQuotas'>) {
    this.#deps = deps;
  }

  /** @throws StorageError `not-active`; RequestError `tenant-quota-exceeded`; Error if the process did not start */
  async acquire(plugin: ChosenPlugin, namespace: NamespaceRef): Promise<Session> {
    const checkQuota = await this.#deps.tenantQuotas().processCheck(namespace);
    if (!this.#deps.isActive()) throw notActive();
    const { kind, name, version, command, args, env, sha256 } = plugin;
    const key = JSON.stringify([namespace.id, kind, name, version, command, args, env, sha256]);
    const shared = this.#unshared.has(key)
      ? undefined
      : this.#pooled.values().find((each) => each.key === key && !each.isRetired);
    if (!shared) checkQuota();
    const pooled = shared ?? this.#start(key, plugin, namespace);
    pooled.sessions++;
    const process = await pooled.starting;
    if (!process.isMultiplexed) this.#unshared.add(key);
    const session = this.#sessionOf(pooled, process);
    if (!shared || (process.isMultiplexed && process.isRunning)) return session;
    if (!process.isRunning) session.retire();
    await session.release();
    return this.acquire(plugin, namespace);
  }

  /** Of a namespace and its descendants. */
  count(namespace: NamespaceRef): PluginProcessCount {
    const all = [...this.#pooled].filter((pooled) => isWithin(pooled.namespace, namespace));
    const retired = all.filter(({ isRetired }) => isRetired).length;
    return { current: all.length - retired, retired };
  }

  #start(key: string, plugin: ChosenPlugin, namespace: NamespaceRef): Pooled {
    const protocol = plugin.kind === DATABASE_KIND ? DATABASE_KIND : 'backend';
    const launch = { protocol, name: plugin.name, program: plugin, signal: this.#stopping.signal } as const;
    // It outlives the request and the mount that happen to need it first.
    const starting = workForCore(() => PluginProcess.start(this.#deps, launch));
    const pooled: Pooled = { key, plugin, namespace, starting, sessions: 0, isRetired: false };
    this.#pooled.add(pooled);
    const forget = (): void => void this.#pooled.delete(pooled);
    void starting.then(({ exited }) => exited.then(forget), forget);
    return pooled;
  }

  #sessionOf(pooled: Pooled, process: PluginProcess): Session {
    const metadata = { [MULTIPLEX_KEY]: this.#deps.random.base62(10) };
    return {
      plugin: pooled.plugin,
      process,
      get isStale() {
        return pooled.isRetired || !process.isRunning;
      },
      call: (method, value, signal) => process.call(method, value, { signal, metadata }),
      retire: () => {
        pooled.isRetired = true;
      },
      release: async () => {
        if (--pooled.sessions > 0) return;
        pooled.isRetired = true;
        await process.stop();
      },
    };
  }

  /** @param namespace left out for all */
  retire(kind: PluginKind, name: string, namespace?: NamespaceRef): void {
    for (const pooled of this.#pooled) {
      const isInScope = !namespace || namespace.id === pooled.namespace.id;
      if (isInScope && pooled.plugin.kind === kind && pooled.plugin.name === name) pooled.isRetired = true;
    }
  }

  /** Resolves when all have exited. Never rejects. */
  async stopAll(): Promise<void> {
    this.#stopping.abort(notActive());
    this.#stopping = new AbortController();
    await this.#stop([...this.#pooled]);
  }

  /**
   * Stops the processes of this version in the namespaces that it does not allow. Resolves as `stopAll`.
   *
   * @returns the paths of those namespaces
   */
  async stopDisallowed(registered: ChosenPlugin): Promise<readonly string[]> {
    const { kind, name, version } = registered;
    const ofVersion = [...this.#pooled].filter(
      ({ plugin }) => plugin.kind === kind && plugin.name === name && plugin.version === version,
    );
    const disallowed = ofVersion.filter(({ namespace }) => !isAllowedIn(registered, namespace));
    await this.#stop(disallowed);
    return [...new Set(disallowed.map(({ namespace }) => namespace.path))];
  }

  async #stop(all: readonly Pooled[]): Promise<void> {
    const stops = all.map(async (pooled) => {
      pooled.isRetired = true;
      await (await pooled.starting).stop();
    });
    // One that did not start has left no process, and its sessions have the error.
    await Promise.allSettled(stops);
  }
}
