import type { AesGcmBarrier } from '@coffer/barrier';
import { DATA_FORMAT_RECORD, FIRST_DATA_FORMAT, encodeDataFormat, readDataFormat } from '@coffer/core-records';
import { AssertionFailure, SerialQueue, assert, sleep } from '@coffer/kernel';
import type { CancelTimer, Clock, Log } from '@coffer/kernel';
import { RequestError, badRequest } from '@coffer/sdk';
import type { HaCoordinator } from '@coffer/storage';
import type { ClusterPart } from './cluster/cluster-part.ts';
import type { NodeParts } from './node-parts.ts';
import type { PeerFormats } from './peer-formats.ts';
import { DATA_FORMAT, MIN_FORMAT, PREVIOUS_VERSION } from './version.ts';
import { writeRecord } from './write-record.ts';

export interface FormatKeeperDeps extends Pick<NodeParts, 'holdsFormat' | 'markStorage'> {
  readonly ha: Pick<HaCoordinator, 'state' | 'self'>;
  readonly cluster?: Pick<ClusterPart, 'standbys'>;
  readonly barrier: AesGcmBarrier;
  readonly clock: Clock;
  readonly log: Log;
  readonly peers: Pick<PeerFormats, 'members' | 'holders' | 'refresh'>;
  /** True for database storage, which has no list of members. */
  readonly othersWrite?: boolean;
  /** Returns the replication secondaries that are not known to support a format. */
  readonly olderSites?: (format: number) => readonly string[];
  /** Returns the replication secondaries in which a node has `hold_data_format` set. */
  readonly holdingSites?: () => readonly string[];
  /** A replication secondary has its primary's format, and cannot raise it. */
  readonly isSecondary?: () => boolean;
}

/** How far an upgrade has come. The lists name nodes and sites, and are empty once it is finalized. */
export interface UpgradeStatus {
  readonly format: number;
  readonly heldBy: readonly string[];
  /** Those that are down, or run an older release. */
  readonly waitingFor: readonly string[];
}

const POLL_MS = 1000;
/**
 * The format rises after this many polls in a row have found only upgraded nodes. Polls are counted instead of
 * seconds, because a process that was suspended has heard from nobody meanwhile.
 */
const READY_POLLS_MIN = 30;
/** With database storage, a new leader needs this long to learn of its standbys. */
const DISCOVERY_MS = 2500;
/** An admitted node may take this long to appear among the members. */
const JOIN_MS_MAX = 30_000;

/**
 * Keeps data of this release's format from the nodes of the previous release during a rolling upgrade. The active node
 * raises the cluster's format once all nodes support the new one, and admits no older node afterwards. While any node
 * has `hold_data_format` set, only `finalize` raises it. Data below `MIN_FORMAT` is the job of `UpgradeWindow`.
 */
export class FormatKeeper {
  readonly #deps: FormatKeeperDeps;
  readonly #raises = new SerialQueue();
  /** When a node of each format was last admitted, by the monotonic clock. */
  readonly #admittedMs = new Map<number, number>();
  #lastRead = FIRST_DATA_FORMAT;
  /** The newest format that this leader has tried to store. A write that failed may still take effect. */
  #attempted = FIRST_DATA_FORMAT;
  /** It is undefined unless this node is active. */
  #activeSinceMs: number | undefined;
  #cancelPoll: CancelTimer | undefined;
  #isPolling = false;
  #readyPolls = 0;
  #lastLogged = '';

  constructor(deps: FormatKeeperDeps) {
    this.#deps = deps;
  }

  /** Reads the cluster's format. @throws BarrierError `sealed` */
  async current(): Promise<number> {
    this.#lastRead = await readDataFormat(this.#deps.barrier);
    return this.#lastRead;
  }

  /** The last result of `current`. It is exact on the active node; elsewhere the format may have risen since. */
  get lastRead(): number {
    return this.#lastRead;
  }

  get isUpgrading(): boolean {
    return this.#lastRead < DATA_FORMAT;
  }

  /** The newest format that all members of this site are known to support. */
  get supported(): number {
    const ofAllMembers = Math.min(DATA_FORMAT, ...this.#memberFormats().values());
    return Math.max(this.#lastRead, ofAllMembers);
  }

  isSupported(format: number): boolean {
    return format <= this.supported;
  }

  /** The nodes and secondaries that have `hold_data_format` set. */
  get holders(): readonly string[] {
    const { holdsFormat, ha, peers, holdingSites } = this.#deps;
    const holders = [...peers.holders(), ...(holdingSites?.() ?? [])];
    if (holdsFormat) holders.push(ha.self.nodeId);
    return holders.sort();
  }

  /** Call it on every node before its services start. It polls the members until the upgrade is complete. */
  async start(): Promise<void> {
    this.stop();
    if ((await this.current()) >= DATA_FORMAT) return;
    await this.#deps.peers.refresh();
    this.#cancelPoll = this.#deps.clock.every(POLL_MS, () => void this.#poll());
  }

  stop(): void {
    this.deactivate();
    this.#cancelPoll?.();
  }

  /** Lets the polls raise the format, because this node is active. */
  activate(): void {
    assert(this.#lastRead >= MIN_FORMAT, 'a node becomes active only on migrated data');
    this.deactivate();
    this.#activeSinceMs = this.#deps.clock.monotonicMs();
  }

  deactivate(): void {
    this.#activeSinceMs = undefined;
    this.#attempted = FIRST_DATA_FORMAT;
    this.#readyPolls = 0;
    this.#lastLogged = '';
  }

  /** Stores the format of a new cluster. @throws RequestError `standby`; StorageError */
  initialize(): Promise<void> {
    return this.#store(DATA_FORMAT);
  }

  /** Call it only after the migrations. @throws RequestError `standby`; StorageError */
  raiseToMinimum(): Promise<void> {
    return this.#raiseTo(MIN_FORMAT);
  }

  /** Call it on the leader. @throws BarrierError `sealed` */
  async status(): Promise<UpgradeStatus> {
    const format = await this.current();
    if (format >= DATA_FORMAT) return { format, heldBy: [], waitingFor: [] };
    await this.#askMembers();
    return { format, heldBy: this.holders, waitingFor: this.#lacking(DATA_FORMAT) };
  }

  /**
   * Raises the cluster to this release's format, also if it is held.
   *
   * @throws RequestError `bad-request` unless all members and secondaries support it, `standby`; StorageError
   */
  async finalize(): Promise<void> {
    if (this.#deps.isSecondary?.())
      throw badRequest('a replication secondary has the data format of its primary: finalize the upgrade there');
    const { waitingFor } = await this.status();
    if (!this.#isActive()) throw new RequestError('standby');
    if (waitingFor.length > 0)
      throw badRequest(
        `some nodes are down or do not support data format ${String(DATA_FORMAT)}: ` +
          `start, upgrade or remove ${waitingFor.join(', ')}`,
      );
    await this.#raiseTo(DATA_FORMAT);
  }

  /**
   * Call it before a node becomes a member.
   *
   * @param format the newest that the node supports
   * @throws RequestError `bad-request`
   */
  async admit(format = FIRST_DATA_FORMAT): Promise<void> {
    // No poll can see the node yet, so the count must restart before anything is awaited.
    if (format < DATA_FORMAT) this.#readyPolls = 0;
    const needed = Math.max(await this.current(), this.#attempted, MIN_FORMAT);
    if (format < needed) {
      const release = needed === MIN_FORMAT ? `${PREVIOUS_VERSION} or later` : 'the release of the active node';
      throw badRequest(
        `the cluster uses data format ${String(needed)}, but the joining node supports only formats up to ` +
          `${String(format)}: upgrade it to ${release}`,
      );
    }
    this.#admittedMs.set(format, this.#deps.clock.monotonicMs());
  }

  /**
   * Call it before something of a format is stored or restored. The active node raises the cluster to that format, so
   * that no older node joins afterwards.
   *
   * @param feature names it in the error
   * @throws RequestError `bad-request` unless all members and secondaries support it and none holds the format;
   * StorageError
   */
  async require(feature: string, format: number): Promise<void> {
    if (format <= (await this.current())) return;
    await this.#askMembers();
    const lacking = this.#lacking(format);
    if (lacking.length > 0)
      throw badRequest(
        `some nodes are down or may not support ${feature}, which requires data format ${String(format)}: ` +
          `start, upgrade or remove ${lacking.join(', ')}`,
      );
    if (this.holders.length > 0)
      throw badRequest(
        `${feature} requires data format ${String(format)}, but hold_data_format is set on ` +
          `${this.holders.join(', ')}: run "coffer operator upgrade finalize", after which there is no rollback ` +
          '(condition: format-hold)',
      );
    if (this.#isActive() && !this.#deps.isSecondary?.()) await this.#raiseTo(format);
  }

  /** See `FormatGate.mayLeaderBeOlder`. */
  async mayLeaderBeOlder(): Promise<boolean> {
    const { ha, peers } = this.#deps;
    await peers.refresh();
    const state = ha.state();
    if (state.role !== 'standby' || !state.leader) return false;
    return (peers.members().get(state.leader.nodeId) ?? MIN_FORMAT) < DATA_FORMAT;
  }

  #isActive(): boolean {
    return this.#activeSinceMs !== undefined && this.#deps.ha.state().role === 'active';
  }

  /** Asks again, because a member may have been rolled back since the last poll. */
  async #askMembers(): Promise<void> {
    const { peers, clock, othersWrite } = this.#deps;
    if (othersWrite && this.#activeSinceMs !== undefined) {
      const remainingMs = this.#activeSinceMs + DISCOVERY_MS - clock.monotonicMs();
      if (remainingMs > 0) await sleep(clock, remainingMs);
    }
    await peers.refresh();
  }

  /** Returns the members and sites that are not known to support a format. */
  #lacking(format: number): readonly string[] {
    const nodes = [...this.#memberFormats()].filter(([, supported]) => supported < format).map(([name]) => name);
    return [...nodes, ...(this.#deps.olderSites?.(format) ?? [])];
  }

  /** Returns the format of each other member, by the name that an operator knows it under. */
  #memberFormats(): ReadonlyMap<string, number> {
    const { peers, clock } = this.#deps;
    const formats = new Map<string, number>();
    // A member that is down may return with the previous release.
    for (const [nodeId, format] of peers.members()) formats.set(this.#nameOf(nodeId), format ?? MIN_FORMAT);
    for (const [format, admittedMs] of this.#admittedMs) {
      const mayBeJoining = clock.monotonicMs() - admittedMs < JOIN_MS_MAX;
      const isListed = [...formats.values()].includes(format);
      if (mayBeJoining && !isListed) formats.set(`the node of format ${String(format)} that is joining`, format);
    }
    return formats;
  }

  /** With database storage, node IDs appear nowhere else, so the address is added. */
  #nameOf(nodeId: string): string {
    const { cluster, othersWrite } = this.#deps;
    const standby = othersWrite ? cluster?.standbys().find(({ peer }) => peer.nodeId === nodeId) : undefined;
    return standby ? `${nodeId} (${standby.peer.apiAddress})` : nodeId;
  }

  #raiseTo(format: number): Promise<void> {
    this.#attempted = Math.max(this.#attempted, format);
    return this.#raises.take(async () => {
      if ((await this.current()) >= format) return;
      await this.#store(format);
      this.#deps.log.info('all nodes support the new data format; it is now in use', { format });
    });
  }

  async #store(format: number): Promise<void> {
    // Each Raft node marks its own directory when the record reaches it.
    if (this.#deps.othersWrite) await this.#deps.markStorage?.(format);
    await writeRecord(this.#deps, DATA_FORMAT_RECORD, encodeDataFormat(format));
    await this.current();
  }

  async #poll(): Promise<void> {
    const { peers, log } = this.#deps;
    if (this.#isPolling) return;
    if (!this.isUpgrading) return this.#cancelPoll?.();
    this.#isPolling = true;
    try {
      await peers.refresh();
      this.#readyPolls = this.#isActive() && this.#areAllReady() ? this.#readyPolls + 1 : 0;
      if (this.#readyPolls >= READY_POLLS_MIN) await this.#raiseTo(DATA_FORMAT);
    } catch (error) {
      if (error instanceof AssertionFailure) throw error;
      log.warn('failed to upgrade the data format', { error });
    } finally {
      this.#isPolling = false;
    }
  }

  /** Whether no node or site keeps the format from rising. It logs those that do, when they change. */
  #areAllReady(): boolean {
    const lacking = this.#lacking(DATA_FORMAT);
    const nodes = (lacking.length > 0 ? lacking : this.holders).join(', ');
    const message =
      lacking.length > 0
        ? 'the data format upgrade is waiting for these nodes to be upgraded'
        : 'these nodes pin the data format until "coffer operator upgrade finalize"';
    if (nodes !== '' && message + nodes !== this.#lastLogged) this.#deps.log.info(message, { nodes });
    this.#lastLogged = message + nodes;
    return nodes === '';
  }
}
