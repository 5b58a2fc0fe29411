import type { ExternalEffects } from '@coffer/core-api';
import { DATA_FORMAT_RECORD, awaitsTakeover, pauseOf } from '@coffer/core-records';
import { RESTORED_KEY } from '@coffer/barrier';
import type { AesGcmBarrier } from '@coffer/barrier';
import { timed } from '@coffer/metrics';
import { ROOT_NAMESPACE, RequestError } from '@coffer/sdk';
import type { EngineType } from '@coffer/sdk';
import type { HaCoordinator, HaState } from '@coffer/storage';
import { builtInMounts } from './built-in-mounts.ts';
import { ClockHold } from './clock/clock-hold.ts';
import type { NodeSnapshots } from './snapshots/cluster-snapshots.ts';
import { readClusterInfo } from './cluster/cluster-info.ts';
import type { ClusterInfo } from './cluster/cluster-info.ts';
import { ReportedEdition } from './cluster/reported-edition.ts';
import { FormatKeeper } from './format-keeper.ts';
import { DecryptionCheck } from './integrity/decryption-check.ts';
import type { NodeParts } from './node-parts.ts';
import type { OffLoopPools } from './off-loop-pools.ts';
import { PeerFormats } from './peer-formats.ts';
import { PartCalls } from './forwarding/part-calls.ts';
import { knownSites } from './replication/known-sites.ts';
import type { NodeReplication } from './replication/node-replication.ts';
import { isRestoreMark, mayLackWrites, notifyRestored, rotateRestored } from './snapshots/restoring.ts';
import { RevocationRepeater } from './snapshots/revocation-repeater.ts';
import { makeServices } from './services.ts';
import type { NodeServices } from './services.ts';
import { COMPATIBILITY_RECORD } from './upgrade/compatibility-guard.ts';
import { UpgradeWindow } from './upgrade/upgrade-window.ts';
import { watchRecord } from './watched-record.ts';

export interface ServiceLifecycleDeps {
  readonly parts: NodeParts;
  readonly barrier: AesGcmBarrier;
  readonly offLoop: OffLoopPools;
  readonly systemEngine: () => EngineType;
  readonly snapshots: () => NodeSnapshots | undefined;
  readonly replication: NodeReplication | undefined;
  /** The lead is lost, or the services end. */
  readonly resigned: () => void;
  /** Calls `follow` in the node's turn. */
  readonly follow: () => Promise<void>;
  /** Seals the node, because it must not serve its data any longer. */
  readonly seal: () => Promise<void>;
}

/**
 * The services of an unsealed node: made and started by unsealing, active while the node leads, stopped by sealing. The
 * caller makes one change after the other.
 */
export class ServiceLifecycle {
  readonly formats: FormatKeeper;
  readonly window: UpgradeWindow;
  readonly edition: ReportedEdition;
  readonly clockHold: ClockHold;
  readonly replication: NodeReplication | undefined;
  /** Only with Raft storage. */
  readonly decryptionCheck: DecryptionCheck | undefined;
  /** While unsealed, with Raft storage. */
  revocations: RevocationRepeater | undefined;
  readonly #deps: ServiceLifecycleDeps;
  /** As the services see it: the leader of a secondary is a standby to them. */
  readonly #servicesHa: Pick<HaCoordinator, 'state' | 'self'>;
  readonly #haWaiters = new Set<() => void>();
  readonly #calls: PartCalls;
  #services: NodeServices | undefined;
  #info: ClusterInfo | undefined;
  #activeEpoch: number | undefined;
  /** On the leader. `paused`: active, but the snapshot schedules have not started. */
  #activity: 'inactive' | 'paused' | 'active' = 'inactive';
  #awaitedTakeover = false;
  readonly #unwatch: (() => void)[] = [];

  constructor(deps: ServiceLifecycleDeps) {
    this.#deps = deps;
    const { ha, forward, cluster, clock } = deps.parts;
    const { replication, barrier } = deps;
    this.replication = replication;
    this.#servicesHa = replication ? { self: ha.self, state: () => replication.restricted(ha.state()) } : ha;
    this.#calls = new PartCalls(this.#servicesHa, forward, cluster, clock, replication);
    this.edition = new ReportedEdition(deps.parts);
    this.clockHold = new ClockHold({ ...deps.parts, barrier });
    this.decryptionCheck =
      replication &&
      new DecryptionCheck({
        raft: replication.deps.raft,
        barrier,
        clock,
        log: deps.parts.log.named('barrier'),
      });
    const peers = new PeerFormats(deps.parts);
    this.formats = new FormatKeeper({
      ...deps.parts,
      barrier,
      peers,
      olderSites: (format) => replication?.olderSites(format) ?? [],
      holdingSites: () => replication?.holdingSites() ?? [],
      isSecondary: () => replication?.mode === 'secondary',
    });
    this.window = new UpgradeWindow({ ...deps.parts, barrier, peers, formats: this.formats, retry: deps.follow });
  }

  /** Why this node serves no data although it is unsealed, if so. */
  get unservedReason(): string | undefined {
    if (!this.#services || !this.window.isDataOld) return undefined;
    return this.window.unservedReason(this.replication?.mode === 'secondary');
  }

  get effects(): ExternalEffects | undefined {
    return this.replication?.waits;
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
    if (state.role !== 'active') return state;
    const isReady = this.#activity !== 'inactive' || this.replication?.mode === 'secondary';
    return isReady && this.#activeEpoch === state.epoch ? state : { role: 'standby' };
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
    this.replication?.resign();
    this.window.resign();
    this.decryptionCheck?.stop();
  }

  /** Makes the services fit what the node is now. */
  async follow(): Promise<void> {
    const { parts, replication } = this.#deps;
    const services = this.#services;
    const state = parts.ha.state();
    if (!services) return;
    if (state.role !== 'active') {
      this.decryptionCheck?.stop();
      this.#deactivate(services);
    } else if (await this.window.mayLead(state.epoch)) {
      const isNew = this.#activeEpoch !== state.epoch;
      if (isNew) this.#activity = 'inactive';
      // Old data may have been damaged before the storage had checksums.
      if (isNew && this.window.isDataOld) await this.decryptionCheck?.markDue(state.epoch);
      await replication?.lead(state.epoch);
      if (isNew) await this.clockHold.lead();
      await this.#followRole(services, isNew);
      this.#activeEpoch = state.epoch;
      if (isNew) this.decryptionCheck?.start(state.epoch);
      if (isNew) parts.log.info('post-unseal setup of the active node is complete');
    }
    this.wakeWaiters();
  }

  /** On the leader: to the services, a demotion is a loss of leadership, and a promotion an election. */
  async #followRole(services: NodeServices, isNew: boolean): Promise<void> {
    const { replication } = this.#deps;
    if (replication && !replication.isWritable) {
      if (isNew || this.#activity !== 'inactive') this.#deactivate(services);
      return;
    }
    if (this.#activity === 'inactive' && !(await this.window.migrate(services))) return;
    if (this.#activity === 'inactive') await this.#activate(services);
    else await services.sequence.resume(this.effects);
    this.#followTakeover(services);
    if (this.#activity === 'active') return;
    const isPaused = pauseOf(this, 'snapshot') !== undefined;
    this.#activity = isPaused ? 'paused' : 'active';
    const system = services.router.mount(ROOT_NAMESPACE, 'sys/');
    if (system && !isPaused) this.#deps.snapshots()?.schedules.start(system.context);
  }

  /** The queues have skipped the restored work, and find it again only if they are told to look. */
  #followTakeover({ leases, mounts }: NodeServices): void {
    const wasPending = this.#awaitedTakeover;
    this.#awaitedTakeover = awaitsTakeover(this);
    if (!wasPending || this.#awaitedTakeover) return;
    leases.resumeDue();
    mounts.resume();
  }

  #deactivate(services: NodeServices): void {
    this.#activity = 'inactive';
    this.#deps.resigned();
    services.sequence.deactivate();
    this.#deps.snapshots()?.schedules.stop();
    this.formats.deactivate();
    this.window.resign();
  }

  async #activate(services: NodeServices): Promise<void> {
    const { clock, meter, log } = this.#deps.parts;
    const begunMs = clock.monotonicMs();
    try {
      // First: the rotation removes the mark of the restore.
      await notifyRestored(this.#deps.parts.backend, services.events, log);
      const mark = await this.#deps.parts.backend.get(RESTORED_KEY);
      if (isRestoreMark(mark)) await services.audit.recordRestore();
      if (mayLackWrites(mark)) await services.hooks.rolledBack(isRestoreMark(mark) ? 'restore' : 'promotion');
      await rotateRestored(this.#deps.barrier, log);
      await services.sequence.activate(this.effects);
      this.formats.activate();
      this.revocations?.resume();
    } catch (error) {
      meter.took('core.leadership_setup_failed', clock.monotonicMs() - begunMs);
      throw error;
    }
  }

  /** On a barrier that was just unsealed. */
  start(): Promise<void> {
    return timed(this.#deps.parts, 'core.post_unseal', () => this.#start());
  }

  async #start(): Promise<void> {
    const { parts, barrier, offLoop, systemEngine } = this.#deps;
    await this.replication?.loadMarkers();
    const builtIn = await builtInMounts(parts.plugins, systemEngine());
    const services = makeServices({
      ...parts,
      clock: this.clockHold.clock,
      ha: this.#servicesHa,
      effects: this.effects,
      builtIn,
      barrier,
      offLoop,
      activeNode: this.#calls,
      otherNodes: this.#calls,
      sites: knownSites(() => parts.cluster?.clusterId?.(), this.replication),
      clusterId: () => this.#info?.id ?? '',
      positionAt: this.replication?.positionAt.bind(this.replication),
      raftClusterId: () => parts.cluster?.clusterId?.(),
      ownClusterId: () => this.replication?.ownerId ?? parts.cluster?.clusterId?.(),
    });
    this.revocations = this.replication && new RevocationRepeater(parts, this.replication.deps, services);
    try {
      await this.window.start();
      await this.formats.start();
      await this.#watchUpgradeRecords();
      await this.revocations?.start();
      await this.clockHold.start();
      await this.edition.start();
      await services.sequence.start();
      this.#info = await readClusterInfo(barrier);
    } catch (error) {
      await this.#end(services);
      throw error;
    }
    this.#services = services;
    await this.follow();
  }

  /** Another node may raise the format, and one of the previous release may store its compatibility setting. */
  async #watchUpgradeRecords(): Promise<void> {
    const source = { ...this.#deps.parts, barrier: this.#deps.barrier };
    const followFormat = async (): Promise<void> => {
      await this.formats.current();
      this.wakeWaiters();
    };
    const sealUnlessOpenable = async (): Promise<void> => {
      try {
        await this.window.requireOpenable();
      } catch (error) {
        if (!(error instanceof RequestError)) throw error;
        source.log.error('sealing this node', { error });
        // It is not awaited, because the caller may have the node's turn.
        this.#deps.seal().catch((cause: unknown) => source.log.error('sealing failed', { error: cause }));
      }
    };
    this.#unwatch.push(await watchRecord(source, { key: DATA_FORMAT_RECORD, read: followFormat }));
    this.#unwatch.push(await watchRecord(source, { key: COMPATIBILITY_RECORD, read: sealUnlessOpenable }));
  }

  /** Never rejects: a part that does not stop well keeps no other from it. */
  stop(): Promise<void> {
    const services = this.#services;
    this.#services = undefined;
    return this.#end(services);
  }

  async #end(services: NodeServices | undefined): Promise<void> {
    this.resign();
    this.#activity = 'inactive';
    this.#deps.resigned();
    this.#deps.snapshots()?.schedules.stop();
    this.formats.stop();
    this.window.stop();
    for (const unwatch of this.#unwatch.splice(0)) unwatch();
    this.edition.stop();
    this.revocations?.stop?.();
    // It would keep the services, and so their keys, in the memory of a sealed node.
    this.revocations = undefined;
    this.clockHold.stop();
    await this.#calls.releaseAfter(() => services?.sequence.stop());
    services?.transactor.close();
  }
}
