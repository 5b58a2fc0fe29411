import type { AesGcmBarrier } from '@coffer/barrier';
import { DATA_FORMAT_RECORD, FIRST_DATA_FORMAT, encodeDataFormat, readDataFormat } from '@coffer/core-records';
import { SerialQueue, sleep } from '@coffer/kernel';
import type { CancelTimer, Clock, Log } from '@coffer/kernel';
import { RequestError, badRequest } from '@coffer/sdk';
import type { HaCoordinator } from '@coffer/storage';
import type { ClusterPart } from './cluster/cluster-part.ts';
import type { NodeParts } from './node-parts.ts';
import type { PeerFormats } from './peer-formats.ts';
import { DATA_FORMAT, MARKED_AT_START_FORMAT, REPLICATION_FORMAT } from './version.ts';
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
  /** The format of a member that cannot be asked: that of the release which the cluster is known to have run. */
  readonly assumedFormat: () => number;
  /** Stores what can be concluded only from the former format. */
  readonly beforeRaise: () => Promise<void>;
  /** Replication secondaries that may not read a format. */
  readonly olderSites?: (format: number) => readonly string[];
  /** Replication secondaries with a node that holds the format. */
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

const LOOK_EVERY_MS = 1000;
/**
 * Looks in a row that have to find no older node. A database has no list of members: its standbys need time to tell a
 * new active node of themselves. Seconds would not do: a node that stood still has heard nobody meanwhile.
 */
const CLEAR_LOOKS_MIN = 30;
/** A word of a member counts for so long: another program may have joined under its name since. */
const WORD_MS_MAX = 10_000;
/** With database storage, how long a new leader needs to learn of its standbys. */
const DISCOVERY_MS = 2500;
/** How long an admitted node may take to appear among the members. */
const JOIN_MS_MAX = 30_000;

/**
 * Keeps data of this program's format from nodes that cannot read it. The active node raises the cluster's format when
 * all nodes read it, and lets no older one in afterwards. While any node holds the format, only `finalize` raises it.
 */
export class FormatKeeper {
  readonly #deps: FormatKeeperDeps;
  #stopLooking: CancelTimer | undefined;
  #clearLooks = 0;
  #raising = false;
  /** A write that has failed may still take effect, until the lead moves. */
  #attempted = FIRST_DATA_FORMAT;
  #lastRead = FIRST_DATA_FORMAT;
  #activeSinceMs = -Infinity;
  /** When a node of each format was last admitted, by the monotonic clock. */
  readonly #admittedMs = new Map<number, number>();
  readonly #raises = new SerialQueue();
  /** The nodes that the log named last, and why. */
  #awaited = '';

  constructor(deps: FormatKeeperDeps) {
    this.#deps = deps;
  }

  /** The cluster's format. @throws BarrierError `sealed` */
  async current(): Promise<number> {
    return (this.#lastRead = await readDataFormat(this.#deps.barrier));
  }

  /** The last result of `current`. Exact on the active node; elsewhere the format may have risen since. */
  get lastRead(): number {
    return this.#lastRead;
  }

  get isUpgrading(): boolean {
    return this.#lastRead < DATA_FORMAT;
  }

  /** The newest format that all members of this site are known to support. */
  get supported(): number {
    return Math.max(this.#lastRead, Math.min(DATA_FORMAT, ...this.#members().values()));
  }

  isSupported(format: number): boolean {
    return format <= this.supported;
  }

  /** The nodes and secondaries that hold the format. */
  get holders(): readonly string[] {
    const { holdsFormat, ha, peers, holdingSites } = this.#deps;
    return [...(holdsFormat ? [ha.self.nodeId] : []), ...peers.holders(), ...(holdingSites?.() ?? [])].sort();
  }

  /** On the leader. @throws BarrierError `sealed` */
  async status(): Promise<UpgradeStatus> {
    const format = await this.current();
    if (format >= DATA_FORMAT) return { format, heldBy: [], waitingFor: [] };
    await this.#askMembers(DATA_FORMAT);
    return { format, heldBy: this.holders, waitingFor: this.#lacking(DATA_FORMAT) };
  }

  /**
   * Raises the cluster to this program's format, also if it is held.
   *
   * @throws RequestError `bad-request` unless all members and secondaries support it, `standby`; StorageError
   */
  async finalize(): Promise<void> {
    if (this.#deps.isSecondary?.())
      throw badRequest('a replication secondary has the data format of its primary: finalize the upgrade there');
    const { waitingFor } = await this.status();
    if (this.#deps.ha.state().role !== 'active') throw new RequestError('standby');
    if (waitingFor.length > 0)
      throw badRequest(
        `some nodes are down or do not support data format ${String(DATA_FORMAT)}: ` +
          `start, upgrade or remove ${waitingFor.join(', ')}`,
      );
    await this.#raiseTo(DATA_FORMAT);
  }

  /** For a new cluster. @throws RequestError `standby`; StorageError */
  initialize(): Promise<void> {
    return this.#store(DATA_FORMAT);
  }

  /** The node is active. */
  async start(): Promise<void> {
    this.stop();
    this.#activeSinceMs = this.#deps.clock.monotonicMs();
    if ((await this.current()) >= DATA_FORMAT) return;
    this.#stopLooking = this.#deps.clock.every(LOOK_EVERY_MS, () => void this.#look());
  }

  stop(): void {
    this.#stopLooking?.();
    this.#stopLooking = undefined;
    this.#clearLooks = 0;
    this.#attempted = FIRST_DATA_FORMAT;
    this.#awaited = '';
  }

  /** Before a node becomes a member. @param format the newest that it reads @throws RequestError `bad-request` */
  async admit(format = FIRST_DATA_FORMAT): Promise<void> {
    // First, since it is in no list yet.
    if (format < DATA_FORMAT) this.#clearLooks = 0;
    const needed = Math.max(await this.current(), this.#attempted);
    if (format >= needed) {
      this.#admittedMs.set(format, this.#deps.clock.monotonicMs());
      return;
    }
    throw badRequest(
      `the cluster uses data format ${String(needed)}, but the joining node supports only formats up to ${String(format)}: upgrade it`,
    );
  }

  /**
   * Before something of a format is stored or restored. The active node raises the cluster to that format, so that no
   * older node joins afterwards.
   *
   * @param feature names it in the error
   * @throws RequestError `bad-request` unless all members and secondaries support it and none holds the format;
   * StorageError
   */
  async require(feature: string, format: number): Promise<void> {
    if (format <= (await this.current())) return;
    const { ha, assumedFormat } = this.#deps;
    await this.#askMembers(format);
    const lacking = this.#lacking(format);
    if (lacking.length > 0)
      throw badRequest(
        `some nodes are down or may not support ${feature}, which requires data format ${String(format)}: ` +
          `start, upgrade or remove ${lacking.join(', ')}`,
      );
    // A format that the previous release reads does not prevent a rollback.
    if (format > assumedFormat() && this.holders.length > 0)
      throw badRequest(
        `${feature} requires data format ${String(format)}, but hold_data_format is set on ` +
          `${this.holders.join(', ')}: run "coffer operator upgrade finalize", after which there is no rollback ` +
          '(condition: format-hold)',
      );
    if (ha.state().role === 'active' && !this.#deps.isSecondary?.()) await this.#raiseTo(format);
  }

  /** A member may have been rolled back since its last report. */
  async #askMembers(format: number): Promise<void> {
    const { peers, clock, othersWrite, assumedFormat } = this.#deps;
    const discoveryMs = othersWrite ? this.#activeSinceMs + DISCOVERY_MS - clock.monotonicMs() : 0;
    if (discoveryMs > 0 && format > assumedFormat()) await sleep(clock, discoveryMs);
    await peers.refresh();
  }

  async #store(format: number): Promise<void> {
    await this.#deps.markStorage?.(format);
    await writeRecord(this.#deps, DATA_FORMAT_RECORD, encodeDataFormat(format));
  }

  /** The members and sites that are not known to support a format. */
  #lacking(format: number): readonly string[] {
    const nodes = [...this.#members()].filter(([, own]) => own < format).map(([name]) => name);
    return [...nodes, ...(this.#deps.olderSites?.(format) ?? [])];
  }

  #members(): ReadonlyMap<string, number> {
    const { peers, cluster, clock, assumedFormat, othersWrite } = this.#deps;
    const standbys = new Map(cluster?.standbys().map((standby) => [standby.peer.nodeId, standby]));
    const members = new Map<string, number>();
    for (const [nodeId, reported] of peers.members()) {
      const { peer, echo } = standbys.get(nodeId) ?? {};
      const heartbeat = echo && (echo.format ?? FIRST_DATA_FORMAT);
      // With database storage, the heartbeats of both releases called 0.3.0 say 3, and node IDs are not shown.
      const isAmbiguous = othersWrite && heartbeat === REPLICATION_FORMAT - 1;
      const name = othersWrite && peer ? `${nodeId} (${peer.apiAddress})` : nodeId;
      // A heartbeat may be from before the member's upgrade, but only it tells the releases before format 3 apart.
      const isExact = reported !== undefined && reported >= REPLICATION_FORMAT;
      // It may also be from before a rollback.
      const isReversible = (heartbeat ?? 0) > MARKED_AT_START_FORMAT;
      members.set(
        name,
        (isExact || isAmbiguous || isReversible ? reported : (heartbeat ?? reported)) ?? assumedFormat(),
      );
    }
    for (const [format, atMs] of this.#admittedMs)
      if (clock.monotonicMs() - atMs < JOIN_MS_MAX && ![...members.values()].includes(format))
        members.set(`the node of format ${String(format)} that is joining`, format);
    return members;
  }

  #raiseTo(format: number): Promise<void> {
    this.#attempted = Math.max(this.#attempted, format);
    return this.#raises.take(async () => {
      if ((await this.current()) < format) {
        await this.#deps.beforeRaise();
        await this.#store(format);
        this.#deps.log.info('all nodes support the new data format; it is now in use', { format });
      }
      if ((await this.current()) >= DATA_FORMAT) this.#stopLooking?.();
    });
  }

  /** A member that has told nothing lately may be of any age. */
  #olderThan(format: number): readonly string[] {
    const { cluster, clock } = this.#deps;
    const sinceMs = clock.nowMs() - WORD_MS_MAX;
    return (cluster?.standbys() ?? [])
      .filter(({ echo }) => !echo || echo.atMs < sinceMs || (echo.format ?? FIRST_DATA_FORMAT) < format)
      .map(({ peer }) => peer.nodeId);
  }

  async #look(): Promise<void> {
    const { ha, log } = this.#deps;
    // Only the active node hears the others.
    if (ha.state().role !== 'active') {
      this.#clearLooks = 0;
      return;
    }
    const older = new Set([...this.#olderThan(DATA_FORMAT), ...this.#lacking(DATA_FORMAT)]);
    const nodes = [...(older.size > 0 ? older : this.holders)].join(', ');
    const message =
      older.size > 0
        ? 'the data format upgrade is waiting for these nodes to be upgraded'
        : 'these nodes pin the data format until "coffer operator upgrade finalize"';
    if (nodes !== '' && message + nodes !== this.#awaited) log.info(message, { nodes });
    this.#awaited = message + nodes;
    this.#clearLooks = nodes === '' ? this.#clearLooks + 1 : 0;
    if (this.#clearLooks < CLEAR_LOOKS_MIN || this.#raising) return;
    this.#raising = true;
    try {
      await this.#raiseTo(DATA_FORMAT);
    } catch (error) {
      log.warn('failed to upgrade the data format', { error });
    } finally {
      this.#raising = false;
    }
  }
}
