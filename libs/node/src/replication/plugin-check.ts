import { lacksPluginFiles } from '@coffer/core-plugins';
import type { ReplicationDeps } from './replication-deps.ts';

/** Anybody can read the status, so the disk is looked at no more often than this, in milliseconds. */
const FRESH_MS = 1000;

/** Whether this node has the programs of the plugins that the primary has registered, and its managed keys. */
export class PluginCheck {
  readonly #deps: ReplicationDeps;
  #last: { readonly atMs: number; readonly done: Promise<void> } | undefined;
  /** As of the last `refresh`. */
  lacksFiles = false;
  managedKeyProblem: string | undefined;

  constructor(deps: ReplicationDeps) {
    this.#deps = deps;
  }

  /** Never rejects. */
  refresh(): Promise<void> {
    const atMs = this.#deps.clock.monotonicMs();
    if (!this.#last || atMs - this.#last.atMs > FRESH_MS) this.#last = { atMs, done: this.#look() };
    return this.#last.done;
  }

  async #look(): Promise<void> {
    const services = this.#deps.services();
    try {
      if (services) this.lacksFiles = await lacksPluginFiles(services.externalPlugins);
      this.managedKeyProblem = await services?.managedKeys.readiness.problem();
    } catch (error) {
      this.#deps.log.warn('failed to check external plugins and managed keys', { error });
    }
  }
}
