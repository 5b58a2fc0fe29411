import type { AesGcmBarrier } from '@coffer/barrier';
import { timed } from '@coffer/metrics';
import { ROOT_NAMESPACE, RequestError } from '@coffer/sdk';
import type { EngineType } from '@coffer/sdk';
import type { HaState } from '@coffer/storage';
import { builtInMounts } from './built-in-mounts.ts';
import type { NodeSnapshots } from './snapshots/cluster-snapshots.ts';
import { readClusterInfo } from './cluster/cluster-info.ts';
import type { ClusterInfo } from './cluster/cluster-info.ts';
import { FormatKeeper } from './format-keeper.ts';
import type { NodeParts } from './node-parts.ts';
import type { OffLoopPools } from './off-loop-pools.ts';
import { PartCalls } from './forwarding/part-calls.ts';
import { rotateRestored } from './snapshots/restoring.ts';
import { makeServices } from './services.ts';
import type { NodeServices } from './services.ts';

export interface ServiceLifecycleDeps {
  readonly parts: NodeParts;
  readonly barrier: AesGcmBarrier;
  readonly offLoop: OffLoopPools;
  readonly systemEngine: () => EngineType;
  readonly snapshots: () => NodeSnapshots | undefined;
  /** The lead is lost, or the services end. */
  readonly resigned: () => void;
}

/**
 * The services of an unsealed node: made and started by unsealing, active while the node leads, stopped by sealing. The
 * caller makes one change after the other.
 */
export class ServiceLifecycle {
  readonly formats: FormatKeeper;
  readonly #deps: ServiceLifecycleDeps;
  readonly #haWaiters = new Set<() => void>();
  readonly #calls: PartCalls;
  #services: NodeServices | undefined;
  #info: ClusterInfo | undefined;
  #activeEpoch: number | undefined;

  constructor(deps: ServiceLifecycleDeps) {
    this.#deps = deps;
    const { ha, forward, cluster, clock } = deps.parts;
    this.#calls = new PartCalls(ha, forward, cluster, clock);
    this.formats = new FormatKeeper({ ...deps.parts, barrier: deps.barrier });
  }

  /** Undefined while sealed. */
  get current(): NodeServices | undefined {
    return this.#services;
  }

  /** @throws RequestError `sealed` */
  unsealed(): NodeServices {
    if (!this.#services) throw new RequestError('sealed');
    return this.#services;
  }

  /** What the cluster is called, as last read. */
  get info(): ClusterInfo | undefined {
    return this.#info;
  }

  ha(): HaState {
    const state = this.#deps.parts.ha.state();
    // Leading the log is not enough: until the core has taken over, others are not sent here and writes wait.
    return state.role === 'active' && this.#activeEpoch !== state.epoch ? { role: 'standby' } : state;
  }

  /** Resolves when what the node is has changed, or after `waitMs`. */
  haChange(waitMs: number): Promise<void> {
    return new Promise((resolve) => {
      const done = (): void => {
        cancel();
        this.#haWaiters.delete(done);
        resolve();
      };
      const cancel = this.#deps.parts.clock.after(waitMs, done);
      this.#haWaiters.add(done);
    });
  }

  wakeWaiters(): void {
    for (const wake of [...this.#haWaiters]) wake();
  }

  /** At once, before the services follow: nobody is sent here any more. */
  resign(): void {
    this.#activeEpoch = undefined;
  }

  /** Makes the services fit what the node is now. */
  async follow(): Promise<void> {
    const { parts, resigned, snapshots } = this.#deps;
    const services = this.#services;
    const state = parts.ha.state();
    if (!services) return;
    if (state.role !== 'active') {
      resigned();
      services.sequence.deactivate();
      snapshots()?.schedules.stop();
      this.formats.stop();
    } else if (this.#activeEpoch !== state.epoch) {
      await this.#activate(services);
      this.#activeEpoch = state.epoch;
      parts.log.info('post-unseal setup of the active node is complete');
    }
    this.wakeWaiters();
  }

  async #activate(services: NodeServices): Promise<void> {
    const { clock, meter, log } = this.#deps.parts;
    const begunMs = clock.monotonicMs();
    try {
      await rotateRestored(this.#deps.barrier, log);
      await services.sequence.activate();
      await this.formats.start();
    } catch (error) {
      meter.took('core.leadership_setup_failed', clock.monotonicMs() - begunMs);
      throw error;
    }
    const system = services.router.mount(ROOT_NAMESPACE, 'sys/');
    if (system) this.#deps.snapshots()?.schedules.start(system.context);
  }

  /** On a barrier that was just unsealed. */
  start(): Promise<void> {
    return timed(this.#deps.parts, 'core.post_unseal', () => this.#start());
  }

  async #start(): Promise<void> {
    const { parts, barrier, offLoop, systemEngine } = this.#deps;
    const builtIn = await builtInMounts(parts.plugins, systemEngine());
    const services = makeServices({
      ...parts,
      builtIn,
      barrier,
      offLoop,
      activeNode: this.#calls,
      otherNodes: this.#calls,
      clusterId: () => this.#info?.id ?? '',
      ownClusterId: () => parts.cluster?.clusterId?.(),
    });
    try {
      await services.sequence.start();
      this.#info = await readClusterInfo(barrier);
    } catch (error) {
      await this.#end(services);
      throw error;
    }
    this.#services = services;
    await this.follow();
  }

  /** Never rejects: a part that does not stop well keeps no other from it. */
  stop(): Promise<void> {
    const services = this.#services;
    this.#services = undefined;
    return this.#end(services);
  }

  async #end(services: NodeServices | undefined): Promise<void> {
    this.#activeEpoch = undefined;
    this.#deps.resigned();
    this.#deps.snapshots()?.schedules.stop();
    this.formats.stop();
    await this.#calls.releaseAfter(() => services?.sequence.stop());
    services?.transactor.close();
  }
}
