import type { ExternalPlugins, MountEntry, MountType, PartContext, PluginProcessCount } from '@coffer/core-api';
import type { NamespaceTree, PluginCheckResult } from '@coffer/core-api';
import { encodeJson, parseFrozen } from '@coffer/core-records';
import type { DatabasePlugins, NamespaceRef, SystemView } from '@coffer/sdk';
import { CHECK_CALL, Catalog, DATABASE_KIND } from './catalog.ts';
import type { ChosenPlugin, PluginKind } from './catalog.ts';
import type { HostDeps } from './host/host-deps.ts';
import type { Candidate } from './host/node-check.ts';
import type { PluginHost } from './host/plugin-host.ts';
import { registerDirectory } from './register-directory.ts';

export interface PluginServiceDeps
  extends Omit<HostDeps, 'catalog'>, Pick<PartContext, 'barrier' | 'plugins' | 'transactor'> {
  /** Of this program. */
  readonly version: string;
  readonly namespaces: () => NamespaceTree;
}

/** See `ExternalPlugins`. */
export class PluginService implements ExternalPlugins {
  readonly deps: PluginServiceDeps;
  readonly catalog: Catalog;
  #host: PluginHost | undefined;

  constructor(deps: PluginServiceDeps) {
    this.deps = deps;
    this.catalog = new Catalog(deps.barrier, deps.plugins);
    deps.otherNodes.answer(CHECK_CALL, async (candidate) =>
      encodeJson(await (await this.host()).checkNode(parseFrozen(candidate) as Candidate)),
    );
  }

  /** Loads it at the first call. */
  async host(): Promise<PluginHost> {
    const { PluginHost } = await import('./host/plugin-host.ts');
    return (this.#host ??= new PluginHost({ ...this.deps, catalog: this.catalog }));
  }

  select(kind: PluginKind, name: string, version: string, namespace: NamespaceRef): Promise<string | undefined> {
    return this.catalog.select(kind, name, version, namespace);
  }

  async check(kind: PluginKind, name: string, version: string, namespace: NamespaceRef): Promise<PluginCheckResult> {
    return (await this.host()).checkCluster(await this.catalog.resolve(kind, name, version, namespace));
  }

  /** @throws RequestError unless the other namespace may use the mount's plugin */
  async checkMove({ external, table, type, pluginVersion, namespace }: MountEntry, to: NamespaceRef): Promise<void> {
    if (external && namespace.id !== to.id) await this.catalog.resolve(table, type, pluginVersion, to);
  }

  processCount(namespace: NamespaceRef): PluginProcessCount {
    return this.#host?.processes.count(namespace) ?? { current: 0, retired: 0 };
  }

  async mountType(kind: 'secret' | 'auth'): Promise<MountType> {
    return (await this.host()).mountTypes[kind];
  }

  databasesFor(entry: () => MountEntry, system: SystemView): DatabasePlugins {
    return {
      select: (name, version) => this.catalog.select(DATABASE_KIND, name, version, entry().namespace),
      open: async (name, version) => {
        const refusal = system.connectionRefusal?.();
        if (refusal) throw refusal;
        return (await this.host()).openDatabase(name, version, entry);
      },
    };
  }

  /** Connections get a new process at their next use. @param namespace left out for all */
  reloadDatabases(name: string, namespace?: NamespaceRef): void {
    this.#host?.processes.retire(DATABASE_KIND, name, namespace);
  }

  /** See `ProcessPool.stopDisallowed`. */
  async stopDisallowed(registered: ChosenPlugin): Promise<readonly string[]> {
    return (await this.#host?.processes.stopDisallowed(registered)) ?? [];
  }

  /** For a development server: registers every plugin in the plugin directory. @throws Error */
  async registerAll(): Promise<void> {
    const { directory } = this.deps.settings;
    if (directory !== undefined) await registerDirectory(this, directory);
  }

  /** Resolves when all have exited. Never rejects. */
  async stopProcesses(): Promise<void> {
    await Promise.all([this.#host?.processes.stopAll(), this.#host?.probes.stopAll()]);
  }
}
